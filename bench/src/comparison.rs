//! Loads that are measured in turn, and the table of their ratios.

use std::sync::Arc;

use anyhow::Result;

use crate::load::{self, Load};
use crate::report::{Ratio, Report, goal, median};
use crate::settings::Settings;

pub struct Comparison<'s> {
    settings: &'s Settings,
    rows: Vec<String>,
}

impl<'s> Comparison<'s> {
    pub fn new(settings: &'s Settings) -> Self {
        Self { settings, rows: Vec::new() }
    }

    /// Measures a load and its baseline, in alternating order. The first round does not count, and any wrong response
    /// ends the run. `least` is the goal for the ratio.
    pub async fn add<L: Load>(&mut self, name: &str, own: &Arc<L>, baseline: &Arc<L>, least: f64) -> Result<()> {
        let rate = async |load: &Arc<L>| load::run(load.clone(), &self.settings.plan(Vec::new())).await?.rate();
        let mut pairs = Vec::new();
        for round in 0..=self.settings.runs {
            let pair = if round % 2 == 0 {
                (rate(own).await?, rate(baseline).await?)
            } else {
                let first = rate(baseline).await?;
                (rate(own).await?, first)
            };
            pairs.extend((round > 0).then_some(pair));
        }
        let (own, baseline) = (median(pairs.iter().map(|pair| pair.0)), median(pairs.iter().map(|pair| pair.1)));
        if let Some(ratio) = Ratio::of(pairs) {
            let row = format!(
                "{name} | {own:.0} | {baseline:.0} | {ratio} | {}",
                goal(&format!("≥ {least}"), ratio.median >= least)
            );
            eprintln!("{row}");
            self.rows.push(row);
        }
        Ok(())
    }

    pub fn finish(self, heading: &str, report: &mut Report) -> Result<()> {
        report.table(heading, "load ÷ baseline | req/s | baseline req/s | ratio | goal", &self.rows)
    }
}
