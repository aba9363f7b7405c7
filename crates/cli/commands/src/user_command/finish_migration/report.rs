//! The result of `quorate user finish-migration`.

use super::Decision;
use crate::output::{Output, table};
use quorate_app::state::{groups::protection::Protection, managers::imported::ImportedFacts};
use quorate_base::exit::Exit;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Number of names in a row of the table.
const MAX_SHOWN: usize = 10;

#[derive(Serialize, Deserialize)]
pub(super) struct UserItem {
    user: String,
    #[serde(flatten)]
    facts: ImportedFacts,
    /// The provider of each link, if it exists.
    providers: BTreeMap<String, String>,
    protection: Option<Protection>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct GroupItem {
    group: String,
    pub members: Vec<String>,
    subgroups: Vec<String>,
    pub protection: Option<Protection>,
    /// Whether release 0.5 has imported the group, and nobody has decided about it.
    #[serde(skip_serializing)]
    pub needs_review: bool,
}

impl GroupItem {
    pub fn is_empty(&self) -> bool {
        self.members.is_empty() && self.subgroups.is_empty()
    }

    pub fn remove_all_of(&mut self, other: &Self) {
        self.members.retain(|name| !other.members.contains(name));
        self.subgroups.retain(|name| !other.subgroups.contains(name));
    }
}

#[derive(Serialize)]
pub(super) struct Report {
    pub decision: Option<Decision>,
    pub users: Vec<UserItem>,
    pub groups: Vec<GroupItem>,
}

/// Returns a row of the table, if it has names.
fn row(what: &str, mut names: Vec<&str>, protection: Option<Protection>) -> Option<Value> {
    let count = Some(names.len()).filter(|count| *count > 0)?;
    if count > MAX_SHOWN {
        names.splice(MAX_SHOWN.., ["… (see --json)"]);
    }

    let protection = protection.map(|protection| match protection {
        Protection::Administrator => "administrators",
        Protection::Restriction => "restricts access",
        Protection::UpstreamLogin => "upstream login",
        Protection::UnconfirmedLink => "not confirmed by SCIM",
        Protection::Factor => "added by the user",
    });
    Some(json!({"what": what, "count": count, "protection": protection, "names": names}))
}

/// Returns a row for each provider at which these users have `links`.
fn rows_of_links<'i>(
    items: impl Iterator<Item = &'i UserItem>,
    links: fn(&ImportedFacts) -> &[String],
    protection: Option<Protection>,
) -> Vec<Value> {
    let mut by_provider: BTreeMap<&str, Vec<&str>> = BTreeMap::new();

    for item in items {
        for account in links(&item.facts) {
            let provider = item.providers.get(account).map_or("an unknown provider", String::as_str);
            by_provider.entry(provider).or_default().push(&item.user);
        }
    }

    let to_row = |(provider, names)| row(&format!("links to {provider}"), names, protection);
    by_provider.into_iter().filter_map(to_row).collect()
}

impl Report {
    fn any_user(&self, has: impl Fn(&ImportedFacts) -> bool) -> bool {
        self.users.iter().any(|item| has(&item.facts))
    }

    /// Returns how to decide about the protected facts that are left.
    fn hints(&self) -> Vec<&'static str> {
        let mut hints = Vec::new();

        if self.any_user(|facts| !facts.unconfirmed_links.is_empty()) {
            hints.push(
                "A link that SCIM does not confirm may be another person's. End those with --end --provider NAME, and \
                 the next login links the account again. To keep one, name its provider and its user.",
            );
        }
        if self.decision == Some(Decision::Keep) {
            return hints;
        }

        if self.users.iter().any(|it| it.protection.is_some()) || self.groups.iter().any(|it| it.protection.is_some()) {
            hints.push(
                "To end protected ones, name their user, or their group with --group. Only another administrator can \
                 end your own.",
            );
        }
        if self.any_user(|facts| !facts.upstream_links.is_empty()) {
            hints.push(
                "Links for an upstream login end only with --provider. Keep those to your employer's provider with \
                 --keep --provider NAME.",
            );
        }
        if self.any_user(|facts| facts.factor_protection.is_some()) {
            hints.push("Keep factors with --keep --only factors, or end them with --end --only factors. A link that a user has \
                 added also ends with the password, unless you keep it first.");
        }
        hints
    }

    fn rows_of_users(&self, protection: Option<Protection>) -> Vec<Value> {
        let items = || self.users.iter().filter(|item| item.protection == protection);
        let names = |has: &dyn Fn(&ImportedFacts) -> bool| {
            items().filter(|item| has(&item.facts)).map(|item| item.user.as_str()).collect()
        };

        let mut rows = Vec::from_iter(row("accounts", names(&|facts| facts.account), protection));
        rows.extend(row("passwords", names(&|facts| facts.password), protection));

        let of_factors = items().find_map(|item| item.facts.factor_protection);
        rows.extend(row("factors", names(&|facts| facts.factors), of_factors.or(protection)));

        rows.extend(rows_of_links(items(), |facts| &facts.links, protection));
        rows.extend(rows_of_links(items(), |facts| &facts.upstream_links, Some(Protection::UpstreamLogin)));
        rows.extend(rows_of_links(items(), |facts| &facts.unconfirmed_links, Some(Protection::UnconfirmedLink)));

        for name in BTreeSet::from_iter(items().flat_map(|item| &item.facts.attributes)) {
            let users = names(&|facts| facts.attributes.contains(name));
            rows.extend(row(&format!("attribute {name}"), users, protection));
        }
        rows
    }

    fn rows(&self) -> Vec<Value> {
        let mut rows = [self.rows_of_users(None), self.rows_of_users(Some(Protection::Administrator))].concat();

        for GroupItem { group, members, subgroups, protection, .. } in &self.groups {
            for (what, names) in [("members", members), ("subgroups", subgroups)] {
                rows.extend(row(
                    &format!("{what} of {group}"),
                    names.iter().map(String::as_str).collect(),
                    *protection,
                ));
            }
        }
        rows
    }

    pub fn into_output(self) -> Output {
        let rows = self.rows();
        if rows.is_empty() {
            return Output::new(json!(self), "Nothing is left to keep or end.".to_owned());
        }

        let hints = self.hints();
        let is_unfinished = self.decision.is_some() && !hints.is_empty();

        let columns = [("IMPORTED", "what"), ("COUNT", "count"), ("PROTECTED", "protection"), ("NAMES", "names")];
        let mut text = table(&rows.into(), &columns);

        text.push_str(match self.decision {
            None => {
                "\nNothing was changed. --keep records these as your decision. --end blocks the accounts, removes the \
                 passwords, links and memberships, and lets the attributes meet no condition."
            }
            Some(Decision::Keep) if is_unfinished => {
                "\nThese are kept, except for the links that SCIM does not confirm."
            }
            Some(Decision::Keep) => "\nThese are kept.",
            Some(Decision::End) if is_unfinished => "\nThese have ended, except for the protected ones.",
            Some(Decision::End) => "\nThese have ended.",
        });
        for hint in hints {
            text.push('\n');
            text.push_str(hint);
        }

        Output { json: json!(self), text, exit: if is_unfinished { Exit::Failed } else { Exit::Done } }
    }
}
