//! Loads that are measured in turn, and the table of their ratios.

use std::sync::Arc;

use anyhow::Result;

use crate::load::{self, Load};
use crate::report::{Ratio, Report, goal, median};
use crate::settings::Settings;

/// Measures `own` and `baseline` in alternating order, and returns a pair for each run. A first round does not count.
pub async fn in_turn<S, T>(
    settings: &Settings,
    own: &S,
    baseline: &S,
    measure: impl AsyncFn(&S) -> Result<T>,
) -> Result<Vec<(T, T)>> {
    let mut pairs = Vec::new();
    for round in 0..=settings.runs {
        let pair = if round % 2 == 0 {
            (measure(own).await?, measure(baseline).await?)
        } else {
            let first = measure(baseline).await?;
            (measure(own).await?, first)
        };
        pairs.extend((round > 0).then_some(pair));
    }
    Ok(pairs)
}

/// Returns the median of each side.
pub fn medians(pairs: &[(f64, f64)]) -> (f64, f64) {
    (median(pairs.iter().map(|pair| pair.0)), median(pairs.iter().map(|pair| pair.1)))
}

/// The goal for a ratio.
#[derive(Clone, Copy)]
pub enum Bound {
    AtLeast(f64),
    AtMost(f64),
}

pub struct Comparison<'s> {
    settings: &'s Settings,
    rows: Vec<String>,
}

impl<'s> Comparison<'s> {
    pub fn new(settings: &'s Settings) -> Self {
        Self { settings, rows: Vec::new() }
    }

    /// Measures a load and its baseline [in turn](in_turn). Any wrong response ends the run. `least` is the goal for the
    /// ratio.
    pub async fn add<L: Load>(&mut self, name: &str, own: &Arc<L>, baseline: &Arc<L>, least: f64) -> Result<()> {
        let rate = async |load: &Arc<L>| load::run(load.clone(), &self.settings.plan(Vec::new())).await?.rate();
        let pairs = in_turn(self.settings, own, baseline, rate).await?;
        self.add_pairs(name, pairs, Bound::AtLeast(least));
        Ok(())
    }

    /// Adds the row of figures that were measured [in turn](in_turn).
    pub fn add_pairs(&mut self, name: &str, pairs: Vec<(f64, f64)>, bound: Bound) {
        let (own, baseline) = medians(&pairs);
        if let Some(ratio) = Ratio::of(pairs) {
            let goal = match bound {
                Bound::AtLeast(least) => goal(&format!("≥ {least}"), ratio.median >= least),
                Bound::AtMost(most) => goal(&format!("≤ {most}"), ratio.median <= most),
            };
            let row = format!("{name} | {own:.0} | {baseline:.0} | {ratio} | {goal}");
            eprintln!("{row}");
            self.rows.push(row);
        }
    }

    pub fn finish(self, heading: &str, report: &mut Report) -> Result<()> {
        report.table(heading, "load ÷ baseline (req/s, unless named) | load | baseline | ratio | goal", &self.rows)
    }
}
