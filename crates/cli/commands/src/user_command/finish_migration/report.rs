//! The result of `quorate user finish-migration`.

use super::Decision;
use crate::output::{Output, table};
use quorate_app::state::{groups::protection::Protection, managers::imported::ImportedFacts};
use quorate_base::exit::Exit;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Number of names in a row of the table.
const MAX_SHOWN: usize = 10;

#[derive(Serialize, Deserialize)]
pub(super) struct UserItem {
    user: String,
    #[serde(flatten)]
    facts: ImportedFacts,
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
    });
    Some(json!({"what": what, "count": count, "protection": protection, "names": names}))
}

impl Report {
    fn rows_of_users(&self, protection: Option<Protection>) -> Vec<Value> {
        let items = || self.users.iter().filter(|item| item.protection == protection);
        let names = |has: &dyn Fn(&ImportedFacts) -> bool| {
            items().filter(|item| has(&item.facts)).map(|item| item.user.as_str()).collect()
        };

        let mut rows = Vec::from_iter(row("accounts", names(&|facts| facts.account), protection));
        rows.extend(row("passwords", names(&|facts| facts.password), protection));
        rows.extend(row("factors", names(&|facts| facts.factors), protection));
        rows.extend(row("links", names(&|facts| !facts.links.is_empty()), protection));
        rows.extend(row("links", names(&|facts| !facts.upstream_links.is_empty()), Some(Protection::UpstreamLogin)));

        for name in std::collections::BTreeSet::from_iter(items().flat_map(|item| &item.facts.attributes)) {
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

        let has_protected = rows.iter().any(|row| !row["protection"].is_null());
        let columns = [("IMPORTED", "what"), ("COUNT", "count"), ("PROTECTED", "protection"), ("NAMES", "names")];
        let mut text = table(&rows.into(), &columns);

        text.push_str(match self.decision {
            None => {
                "\nNothing was changed. --keep records these as your decision. --end blocks the accounts, removes the \
                 passwords, factors, links and memberships, and lets the attributes meet no condition."
            }
            Some(Decision::Keep) => "\nThese are kept.",
            Some(Decision::End) if has_protected => "\nThese have ended, except for the protected ones.",
            Some(Decision::End) => "\nThese have ended.",
        });
        if has_protected && self.decision != Some(Decision::Keep) {
            text.push_str(
                "\nTo end protected ones, name their user, or their group with --group. Only another administrator can end your own.",
            );
        }

        if self.users.iter().any(|item| !item.facts.upstream_links.is_empty()) && self.decision != Some(Decision::Keep)
        {
            text.push_str(
                "\nLinks for an upstream login end only with --provider. Keep those to your employer's provider with \
                 --keep --provider NAME.",
            );
        }

        let is_unfinished = has_protected && self.decision == Some(Decision::End);
        Output { json: json!(self), text, exit: if is_unfinished { Exit::Failed } else { Exit::Done } }
    }
}
