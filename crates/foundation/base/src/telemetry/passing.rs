//! Metrics whose series come and go. The recorder cannot have them, because it keeps every series until the process
//! ends.

use super::{Kind, METRICS};
use std::fmt::Write;

/// Current series of a gauge or counter.
#[derive(Debug)]
pub struct Series {
    name: &'static str,
    /// The samples, as Prometheus text.
    lines: String,
}

impl Series {
    /// Creates a metric without series.
    pub const fn empty(name: &'static str) -> Self {
        Self { name, lines: String::new() }
    }

    /// Creates the series of a metric with one label, from values of that label.
    pub fn new(name: &'static str, label: &'static str, samples: impl IntoIterator<Item = (String, f64)>) -> Self {
        let mut series = Self::empty(name);
        for (value, number) in samples {
            series.push(&[(label, value.as_str())], number);
        }
        series
    }

    /// Adds a series.
    pub fn push(&mut self, labels: &[(&str, &str)], number: f64) {
        let labels: Vec<String> =
            labels.iter().map(|(label, value)| format!("{label}=\"{}\"", escape(value))).collect();
        let number = if number.is_infinite() { "+Inf".to_owned() } else { number.to_string() };

        // Writing to a String does not fail.
        let _ = writeln!(self.lines, "{}{{{}}} {number}", self.name, labels.join(","));
    }

    /// Appends the series as Prometheus text.
    pub(super) fn write(&self, text: &mut String) {
        let Self { name, lines } = self;
        if lines.is_empty() {
            return;
        }

        let metric = METRICS.iter().find(|metric| metric.name == *name);
        let help = metric.map_or("", |metric| metric.help);
        let kind = if metric.is_some_and(|metric| metric.kind == Kind::Counter) { "counter" } else { "gauge" };
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} {kind}\n{lines}");
    }
}

fn escape(value: &str) -> String {
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::telemetry::{API_CHECKS, label};

    #[test]
    fn a_label_cannot_end_its_line_or_its_quotes() {
        let mut series = Series::empty(API_CHECKS);
        series.push(&[(label::REALM, "/"), (label::API, "a\"b\\\nc")], 2.0);

        let mut text = String::new();
        series.write(&mut text);

        assert!(text.contains("# TYPE quorate_api_checks_total counter\n"), "{text}");
        assert!(text.contains(r#"quorate_api_checks_total{realm="/",api="a\"b\\\nc"} 2"#), "{text}");
    }
}
