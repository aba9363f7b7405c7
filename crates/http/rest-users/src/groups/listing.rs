//! Queries of groups. Rows are found by their id, which is their name only until a group is renamed or replaced.

use super::{
    content::{ATTRIBUTES, READ_ONLY, common, common_name, computed, directory_names},
    large::{is_large, large_groups},
    roster::Roster,
};
use quorate_app::state::{
    groups::{self, EVERYBODY, MEMBERS, group_id},
    principal::name_of,
    views::{Row, StoredRows, Views, offload_administrative},
};
use quorate_crest::{
    Call, Error, Fields, Item, Listing, Query, Totals, Version,
    filter::Filter,
    pointer::Pointer,
    query::{Select, wildcard},
    scan::Rows,
    turns::{Place, Turn},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::{borrow::Cow, sync::Arc};

/// Runs a query.
pub async fn search(call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
    let views = call.app.views();
    let rows = views.stored_rows(call.realm, Kind::Group);
    let mut listed = Listed {
        views: views.clone(),
        realm: call.realm.clone(),
        rows: rows.clone(),
        are_names_ids: !views.has_renamed_groups(call.realm),
        pattern: None,
        shows_members: shows_members(call),
    };

    let mut query = query.clone();
    if !listed.are_names_ids {
        match &mut query.select {
            Select::Filter(filter) => compare_names(filter),
            Select::Id(pattern) if !pattern.is_empty() => listed.pattern = Some(std::mem::take(pattern).to_lowercase()),
            Select::Id(_) | Select::Expression(_) => {}
        }
    }

    let _turn = turn_to_search(call.realm, &rows, &query).await?;
    query.search(rows, listed, Totals::Remaining).await
}

/// Whether the results of a query have their members.
fn shows_members(call: &Call<'_>) -> bool {
    let is_selected = match call.fields {
        Fields::All => true,
        Fields::Some(pointers) => pointers.iter().any(is_of_members),
    };
    is_selected && call.version >= Version(3, 0)
}

/// Waits for a turn if a query compares the members of a large group. Each large result gets its own turn later.
async fn turn_to_search(realm: &RealmPath, rows: &StoredRows, query: &Query) -> Result<Turn, Error> {
    let filters_members = matches!(&query.select, Select::Filter(filter) if compares_members(filter));
    if !filters_members && !query.sort.iter().any(|key| is_of_members(&key.pointer)) {
        return Ok(Turn::for_small());
    }

    let rows = rows.clone();
    let are_all_small = offload_administrative(move || large_groups(&rows).is_empty()).await;
    Ok(if are_all_small { Turn::for_small() } else { Place::of_reader(realm)?.turn().await })
}

fn is_of_members(pointer: &Pointer) -> bool {
    pointer.elements().first().is_some_and(|first| first.eq_ignore_ascii_case(MEMBERS))
}

fn compares_members(filter: &Filter) -> bool {
    match filter {
        Filter::Compare(pointer, ..) | Filter::Present(pointer) => is_of_members(pointer),
        Filter::Not(inner) => compares_members(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(compares_members),
        Filter::Literal(_) => false,
    }
}

/// Replaces `_id` by `username`, so that the search does not narrow the rows by their ids.
fn compare_names(filter: &mut Filter) {
    match filter {
        Filter::Compare(pointer, ..) if pointer.elements() == ["_id"] => {
            *pointer = Pointer::of(["username".to_owned()])
        }
        Filter::Not(inner) => compare_names(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter_mut().for_each(compare_names),
        Filter::Compare(..) | Filter::Present(_) | Filter::Literal(_) => {}
    }
}

fn is_name(member: &str) -> bool {
    member.eq_ignore_ascii_case("username") || member.eq_ignore_ascii_case("name")
}

/// Searchable view of the groups of a realm.
#[derive(Clone)]
struct Listed {
    views: Arc<Views>,
    realm: RealmPath,
    rows: StoredRows,
    /// Whether each group's id is its name.
    are_names_ids: bool,
    /// Pattern of `_queryId` in lower case, if the ids cannot be matched against it.
    pattern: Option<String>,
    /// Whether the results have their members.
    shows_members: bool,
}

impl Listed {
    fn key(&self, row: &Row) -> DocumentKey {
        DocumentKey { realm: self.realm.clone(), kind: Kind::Group, id: row.id.clone() }
    }

    fn name(&self, row: &Row) -> String {
        name_of(&self.views, &self.key(row))
    }

    fn members(&self, row: &Row) -> Value {
        directory_names(&self.views, &self.realm, &Roster::of(&self.rows, &row.id))
    }
}

impl Rows for Listed {
    fn is_id(&self, member: &str) -> bool {
        self.are_names_ids && is_name(member)
    }

    fn takes_patterns(&self) -> bool {
        true
    }

    fn has(&self, row: &Row) -> bool {
        let is_group = &*row.id != EVERYBODY && group_id(&row.id) == &*row.id;
        is_group && self.pattern.as_ref().is_none_or(|pattern| wildcard(pattern, &self.name(row).to_lowercase()))
    }

    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>> {
        if member == "_id" || is_name(member) {
            return Some(Cow::Owned(self.name(row).into()));
        }
        if member == "_rev" {
            return Some(Cow::Owned(row.entry.document.revision.0.to_string().into()));
        }
        if member.eq_ignore_ascii_case(MEMBERS) {
            return Some(Cow::Owned(self.members(row)));
        }
        if let Some(read_only) = READ_ONLY.into_iter().find(|name| name.eq_ignore_ascii_case(member)) {
            return computed(&self.key(row), &self.name(row), read_only).map(Cow::Owned);
        }

        let body = row.entry.json().as_object()?;
        match ATTRIBUTES.into_iter().find(|known| known.eq_ignore_ascii_case(member))? {
            "cn" => common_name(body, &self.name(row)).map(Cow::Owned),
            known => body.get(known).map(Cow::Borrowed),
        }
    }

    fn is_large(&self, id: &str) -> bool {
        self.shows_members && is_large(&self.rows, id)
    }

    fn item(&self, row: &Row) -> Item {
        let name = self.name(row);
        let mut content = common(&self.views, &self.key(row), &name, &groups::body(&row.entry.document));

        if self.shows_members {
            content.insert(MEMBERS.into(), self.members(row));
        }
        Item::new(name, Some(row.entry.document.revision), content)
    }
}
