//! Evaluation of a resource together with all policy patterns that cover it or lie below it: `evaluateTree`.
//!
//! | topic                            | here                       |
//! |----------------------------------|----------------------------|
//! | row of the resource itself       | [`evaluate_tree`]          |
//! | relevant patterns                | `Pattern::is_relevant_for` |
//! | one contribution per pattern     | `entries`                  |
//! | merging of rows                  | `Tree::add`                |
//! | policies in order of their names | [`evaluate_tree`]          |

use crate::{
    budget::Budget,
    condition::ConditionInput,
    decide::{Circumstances, Decision, PolicySetIndex, contribution},
    error::Error,
    index::Compiled,
    resource::{Fit, Pattern, Resource},
    subject::Subject,
    trie::MAX_KEY,
};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of contributions to one tree.
pub const MAX_ENTRIES: usize = 20_000;

/// Returns the row of `resource` (as sent), then one row per relevant policy pattern.
///
/// # Errors
/// Status 400 if the resource has no canonical form, if more than [`MAX_ENTRIES`] patterns are relevant, or if the
/// request causes more work than allowed.
pub fn evaluate_tree(
    set: &PolicySetIndex,
    resource: &str,
    subject: &Subject,
    circumstances: &Circumstances<'_>,
) -> Result<Vec<Decision>, Error> {
    let asked = set.resource(resource)?;
    let scene = ConditionInput::new(circumstances, subject, asked.canonical());
    let mut first = Decision { faults: set.unreadable().clone(), ..Decision::new(resource) };
    let mut tree = Tree::default();
    let mut budget = Budget::new(subject, circumstances.environment);
    // The resource is compared like a pattern. If it would not be a valid pattern, it has no relation to other rows.
    if let Ok(own) = Pattern::parse_for(set.comparator(), resource) {
        tree.push(Row { pattern: own, decision: Decision::new(resource) });
    }
    let mut left = MAX_ENTRIES;
    for policy in set.by_name() {
        for (pattern, decision) in entries(policy, &scene, &asked, &mut first, &mut budget)? {
            left = left.checked_sub(1).ok_or(Error::TreeTooLarge(MAX_ENTRIES))?;
            tree.add(Row { pattern, decision }, &mut budget)?;
        }
    }
    let mut rows = tree.rows.into_iter().map(|row| row.decision);
    if let Some(row) = rows.next() {
        first = Decision { faults: first.faults, effects: first.effects, ..row };
    }
    Ok(std::iter::once(first).chain(rows).collect())
}

/// Returns the contribution of `policy` to a tree of `resource`: one row per relevant pattern if the policy applies or
/// restricts by its fault, otherwise a single row without actions. Adds faults and effects to `first`.
fn entries<'a>(
    policy: &'a Compiled,
    scene: &ConditionInput<'a>,
    resource: &Resource,
    first: &mut Decision,
    budget: &mut Budget<'_>,
) -> Result<Vec<(Pattern, Decision)>, Error> {
    let length = resource.folded().len();
    let looked_at = |pattern: &Pattern| comparison(pattern.folded().len() + length);
    budget.spend(policy.patterns.iter().map(looked_at).sum())?;
    let relevant = policy.patterns.iter().filter_map(|pattern| {
        let mut readings = vec![pattern.clone()];
        if pattern.names_principal() {
            readings = scene.subject.principal_names().filter_map(|name| pattern.for_principal(name)).collect();
        }
        let reading = readings.into_iter().find(|reading| reading.is_relevant_for(resource));
        reading.map(|reading| (reading, pattern.canonical()))
    });
    let mut relevant = relevant.peekable();
    if relevant.peek().is_none() {
        return Ok(Vec::new());
    }
    budget.ask(policy)?;
    let mut row = Decision::new("");
    let mut applies = false;
    if policy.policy.active {
        let contributed = contribution(policy, scene, &mut ());
        applies = matches!(&contributed, Ok(Some(contribution)) if contribution.actions.is_some());
        row.take(policy, contributed);
        applies |= !row.actions.is_empty() || row.is_withheld;
        first.faults.append(&mut row.faults);
        first.effects.append(&mut row.effects);
    }
    let count = if applies { usize::MAX } else { 1 };
    let mut named = Vec::new();
    for (reading, stored) in relevant.take(count) {
        budget.copy(&row)?;
        named.push((reading, Decision { resource: stored.to_owned(), ..row.clone() }));
    }
    Ok(named)
}

/// Returns the cost of comparing so many bytes.
fn comparison(bytes: usize) -> u64 {
    u64::try_from(bytes / 64).unwrap_or(u64::MAX).saturating_add(1)
}

/// Rows with the patterns used to compare them.
#[derive(Default)]
struct Tree {
    rows: Vec<Row>,
    /// Positions of the rows by their [`stem`].
    stems: BTreeMap<Vec<u8>, Vec<usize>>,
    /// Lengths of those stems.
    lengths: BTreeSet<usize>,
}

/// Returns the literal beginning of a pattern, without slashes, which comparisons by level skip. Two patterns have no
/// relation unless the stem of one begins with that of the other, or the later one has a query.
fn stem(pattern: &Pattern) -> Vec<u8> {
    pattern
        .certain_prefix()
        .bytes()
        .take_while(|byte| *byte != b'?')
        .filter(|byte| *byte != b'/')
        .take(MAX_KEY)
        .collect()
}

struct Row {
    pattern: Pattern,
    decision: Decision,
}

impl Row {
    fn take(&mut self, other: &Row, budget: &mut Budget<'_>) -> Result<(), Error> {
        budget.copy(&other.decision)?;
        self.decision.merge_row(&other.decision);
        Ok(())
    }
}

impl Tree {
    fn push(&mut self, row: Row) {
        let stem = stem(&row.pattern);
        self.lengths.insert(stem.len());
        self.stems.entry(stem).or_default().push(self.rows.len());
        self.rows.push(row);
    }

    /// Returns the positions of the rows that may have a relation to `pattern`, in ascending order.
    fn candidates(&self, pattern: &Pattern) -> Vec<usize> {
        if pattern.folded().contains('?') {
            return (0..self.rows.len()).collect();
        }
        let stem = stem(pattern);
        let above = self.lengths.range(..stem.len()).filter_map(|length| self.stems.get(stem.get(..*length)?));
        let below = self.stems.range(stem.clone()..).take_while(|(other, _)| other.starts_with(&stem));
        let mut found: Vec<usize> = above.chain(below.map(|(_, rows)| rows)).flatten().copied().collect();
        found.sort_unstable();
        found
    }

    fn add(&mut self, mut entry: Row, budget: &mut Budget<'_>) -> Result<(), Error> {
        let mut known = false;
        for at in self.candidates(&entry.pattern) {
            let Some(row) = self.rows.get_mut(at) else { continue };
            budget.spend(comparison(row.pattern.folded().len() + entry.pattern.folded().len()))?;
            match row.pattern.relation(&entry.pattern) {
                Fit::Exact => {
                    row.take(&entry, budget)?;
                    known = true;
                }
                Fit::Sub => row.take(&entry, budget)?,
                Fit::Super | Fit::Wild => entry.take(row, budget)?,
                Fit::No => {}
            }
        }
        if !known {
            self.push(entry);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::resource::Comparator;
    use proptest::prelude::*;

    const PATTERN: &str = r"(http://|https://|http\*://|\*://|api://|/|)(a|b|/|/|\*|-\*-|-|:80|:|\?){0,5}";

    proptest! {
        #[test]
        fn no_related_row_is_passed_over(texts in prop::collection::vec(PATTERN, 60), as_urls: bool) {
            let comparator = if as_urls { Comparator::Url } else { Comparator::Prefix };
            let mut tree = Tree::default();
            for pattern in texts.iter().filter_map(|text| Pattern::parse_for(comparator, text).ok()) {
                let candidates = tree.candidates(&pattern);
                for (at, row) in tree.rows.iter().enumerate() {
                    let is_related = row.pattern.relation(&pattern) != Fit::No;
                    prop_assert!(!is_related || candidates.contains(&at), "{:?} {:?}", row.pattern, pattern);
                }
                tree.push(Row { pattern, decision: Decision::new("") });
            }
        }
    }
}
