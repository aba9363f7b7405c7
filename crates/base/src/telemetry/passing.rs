//! Gauges whose series come and go. The recorder cannot have them, because it keeps every series until the process
//! ends.

use super::METRICS;
use std::fmt::Write;

/// Current series of a gauge, each with one label.
#[derive(Debug)]
pub struct GaugeSeries {
    name: &'static str,
    label: &'static str,
    series: Vec<(String, f64)>,
}

impl GaugeSeries {
    /// Creates the series of a gauge from values of its label. These must not need an escape: no quote, no backslash.
    pub fn new(name: &'static str, label: &'static str, series: impl IntoIterator<Item = (String, f64)>) -> Self {
        Self { name, label, series: series.into_iter().collect() }
    }

    /// Appends the series as Prometheus text.
    pub(super) fn write(&self, text: &mut String) {
        let Self { name, label, series } = self;
        if series.is_empty() {
            return;
        }
        let help = METRICS.iter().find(|metric| metric.name == *name).map_or("", |metric| metric.help);
        // Writing to a String does not fail.
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} gauge");
        for (value, number) in series {
            let number = if number.is_infinite() { "+Inf".to_owned() } else { number.to_string() };
            let _ = writeln!(text, "{name}{{{label}=\"{value}\"}} {number}");
        }
        text.push('\n');
    }
}
