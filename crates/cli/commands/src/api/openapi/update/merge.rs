//! Combines the routes of a file with those of a document.
//!
//! The document decides which routes there are, and their scopes. What the file adds to a route stays. A file does not
//! show who wrote a `when` or a `subjectType`, so these stay too, unless the document has others. A new route gets them
//! from the routes whose requests it takes. A `subjectType` alone, which flows give to most routes, ends with its
//! operation.

use super::{former::Former, inheritance, order, restrictions};
use crate::api::openapi::{access::Access, operations::METHODS, shape::Shape};
use quorate_policy::api::{Requirement, Route, boolean_in_file};
use serde_json::Value;

/// A route of the result.
#[derive(Clone)]
pub(super) struct Entry {
    pub route: Route,
    pub shape: Shape,
    /// Index of the route in the file that it comes from.
    pub source: Option<usize>,
    /// Its index among the routes of the document; `None` if it is kept although the document lacks it.
    pub rank: Option<usize>,
}

impl Entry {
    /// Whether both match some request.
    pub fn overlaps(&self, other: &Self) -> bool {
        let (own, others) = (&self.route, &other.route);
        (own.methods.is_empty() || own.methods.iter().any(|method| others.has_method(method)))
            && self.shape.overlaps(&other.shape)
    }

    /// Returns its methods and its path.
    pub fn name(&self) -> String {
        let words: Vec<&str> = self.route.methods.iter().map(|it| &**it).chain([&*self.route.path]).collect();
        words.join(" ")
    }

    /// Whether both have the same paths and require the same.
    fn is_like(&self, other: &Self) -> bool {
        self.shape == other.shape
            && self.route.login == other.route.login
            && self.route.allows_upgrade == other.route.allows_upgrade
            && self.route.accepts_websocket_token == other.route.accepts_websocket_token
            && Access::of_route(&self.route) == Access::of_route(&other.route)
    }
}

/// What the reader has to know about a route of the file.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Note {
    /// Its index.
    pub route: usize,
    pub text: String,
    /// Whether it is a finding, such as a restriction that ends.
    pub is_loss: bool,
}

/// The result of combining the routes.
pub(super) struct Merged<'m> {
    pub former: Vec<Former<'m>>,
    /// The updated routes, in their order.
    pub entries: Vec<Entry>,
    pub notes: Vec<Note>,
}

struct Merge<'m> {
    former: Vec<Former<'m>>,
    entries: Vec<Entry>,
    notes: Vec<Note>,
    /// Index of a last route of the file that stands for all requests without a route.
    fallback: Option<usize>,
}

/// Combines the routes. The file has `former` as `written`. Those with a path in `keep` stay in any case.
pub(super) fn merged<'m>(former: &'m [Route], written: &[Value], generated: &[Route], keep: &[String]) -> Merged<'m> {
    let generated: Vec<Entry> = generated.iter().enumerate().flat_map(|(rank, route)| by_method(rank, route)).collect();
    let numbered = former.iter().zip(1_usize..);
    let own: Vec<Former<'m>> =
        numbered.map(|(route, number)| Former::new(route, number == former.len(), &generated)).collect();
    let fallback = own.iter().position(|own| own.is_fallback);
    let mut merge = Merge { former: own, entries: Vec::new(), notes: Vec::new(), fallback };

    let added: Vec<&Entry> = generated.iter().filter(|entry| !merge.follow(entry)).collect();
    for (index, (route, written)) in former.iter().zip(written).enumerate() {
        let is_listed = keep.iter().any(|path| **path == *route.path);
        // Documents do not describe WebSockets.
        let is_upgrade = route.accepts_websocket_token || boolean_in_file(&written["allowUpgrade"]) == Some(true);
        merge.keep_or_remove(index, &generated, is_listed, is_upgrade);
    }
    added.into_iter().for_each(|entry| merge.add(entry));

    Merged { former: merge.former, entries: order::arranged(merge.entries, fallback), notes: merge.notes }
}

fn by_method(rank: usize, route: &Route) -> Vec<Entry> {
    let entry = |method| Entry {
        route: Route { methods: vec![method], ..route.clone() },
        shape: Shape::of_route(route),
        source: None,
        rank: Some(rank),
    };
    route.methods.iter().cloned().map(entry).collect()
}

/// Whether a parameter of `former` has another position in the path of `generated`.
fn has_moved_parameter(former: &Route, generated: &Route) -> bool {
    let names: Vec<&str> = generated.pattern.parameter_names().collect();
    former.pattern.parameter_names().zip(&names).any(|(own, other)| own != *other && names.contains(&own))
}

impl Merge<'_> {
    fn remark(&mut self, route: usize, text: String) {
        self.notes.push(Note { route, text, is_loss: false });
    }

    fn loss(&mut self, route: usize, text: String) {
        self.notes.push(Note { route, text, is_loss: true });
    }

    /// Returns the index of the file's route for a method and exactly these paths.
    fn counterpart(&self, method: &str, shape: &Shape) -> Option<usize> {
        self.former.iter().position(|own| own.shape == *shape && !own.is_own_denial && own.route.has_method(method))
    }

    /// Lets the file's route for a generated one follow it. Returns `false` if there is none.
    fn follow(&mut self, generated: &Entry) -> bool {
        let method = &generated.route.methods[0];
        let Some(index) = self.counterpart(method, &generated.shape) else { return false };
        self.former[index].followed.push(generated.clone());

        let route = self.with_restrictions(&generated.route, index);
        let entry = Entry { route, shape: generated.shape.clone(), source: Some(index), rank: generated.rank };
        match self.entries.iter_mut().find(|other| other.source == entry.source && other.is_like(&entry)) {
            Some(other) => other.route.methods.extend(entry.route.methods),
            None => self.entries.push(entry),
        }
        true
    }

    /// Returns a generated route with the restrictions of the file's route at `index`.
    fn with_restrictions(&mut self, generated: &Route, index: usize) -> Route {
        let former = self.former[index].route;
        let names = restrictions::names(former);
        let is_public = generated.requirement == Requirement::Public;

        if generated.requirement == Requirement::Deny {
            if !names.is_empty() {
                self.loss(index, format!("it denies all requests, and loses its {names}"));
            }
            return generated.clone();
        }
        if is_public && restrictions::need_token(former) {
            self.remark(index, format!("kept for its {names}, although it is public in the document"));
            return Route { methods: generated.methods.clone(), ..former.clone() };
        }

        let mut route = Route {
            login: former.login,
            allows_upgrade: former.allows_upgrade,
            accepts_websocket_token: former.accepts_websocket_token,
            ..generated.clone()
        };
        if let Some(own) = former.subject_type.filter(|_| generated.subject_type.is_none() && !is_public) {
            self.remark(index, format!("`subjectType: {}` is kept, although the document lacks it", own.name()));
            route.subject_type = Some(own);
        }
        if former.when.is_some() && generated.when.is_none() {
            self.remark(index, "`when` is kept, although the document lacks it".to_owned());
            route.when = former.when.clone();
        }

        // Conditions refer to the names of parameters.
        if generated.when.is_none() && Access::of_route(former).refers_to_parameters() {
            if Shape::of_route(former).path() != *generated.path {
                let text = format!("check the parameters in `when`: the document has {}", generated.path);
                self.notes.push(Note { route: index, text, is_loss: has_moved_parameter(former, generated) });
            }
            route.path = former.path.clone();
            route.pattern = former.pattern.clone();
        }
        route
    }

    /// Decides on those methods of the file's route that the document lacks.
    fn keep_or_remove(&mut self, index: usize, generated: &[Entry], is_listed: bool, is_upgrade: bool) {
        let former = &self.former[index];
        let (route, is_matched, is_own_denial) = (former.route, !former.followed.is_empty(), former.is_own_denial);
        let methods: Vec<Box<str>> =
            route.methods.iter().filter(|method| former.followed_for(method).is_none()).cloned().collect();
        if methods.is_empty() && !route.methods.is_empty() {
            return;
        }

        let rest = Route { methods, ..route.clone() };
        let entry = Entry { route: rest, shape: former.shape.clone(), source: Some(index), rank: None };
        let is_near = |other: &&Entry| entry.overlaps(other) && former.followed_for(&other.route.methods[0]).is_none();
        let near: Vec<&Entry> = generated.iter().filter(is_near).collect();
        let names = restrictions::names(route);
        let is_restricted = !names.is_empty() && !former.may_be_generated();

        let reason = if is_listed || is_own_denial || (is_upgrade && !is_matched) {
            None
        } else if is_restricted && self.is_needed_for_restrictions(index, &entry, &near) {
            Some(names.as_str())
        } else if self.is_needed_for_scopes(index, &entry, &near) {
            Some("scopes")
        } else {
            if is_restricted && (!is_matched || !route.methods.is_empty()) {
                self.loss(index, format!("removed with its {names}: the document lacks {}", entry.name()));
            }
            return;
        };

        if let Some(reason) = reason {
            self.remark(index, format!("kept for its {reason}, although the document lacks it"));
        }
        self.former[index].is_kept = true;
        self.entries.push(entry);
    }

    /// Whether one of the `near` routes of the document lacks the restrictions of this rest of the file's route at
    /// `index`. An earlier route that lacks them in the file too is an exception that its author has made.
    fn is_needed_for_restrictions(&self, index: usize, rest: &Entry, near: &[&Entry]) -> bool {
        let is_exception = |own: usize| own < index && restrictions::are_lacking(self.former[own].route, &rest.route);

        near.iter().any(|other| {
            restrictions::are_lacking(&other.route, &rest.route)
                && !self.counterpart(&other.route.methods[0], &other.shape).is_some_and(is_exception)
        })
    }

    /// Whether this rest of the file's route at `index` requires more scopes than one of the `near` routes of the
    /// document that would get its requests, and all that each of them requires.
    fn is_needed_for_scopes(&self, index: usize, rest: &Entry, near: &[&Entry]) -> bool {
        let is_later = |other: &&Entry| match self.counterpart(&other.route.methods[0], &other.shape) {
            Some(own) => own > index,
            None => !rest.shape.contains(&other.shape),
        };
        let later: Vec<&Entry> = near.iter().copied().filter(is_later).collect();

        later.iter().any(|other| other.route.requirement.is_weaker_than(&rest.route.requirement))
            && !later.iter().any(|other| rest.route.is_weaker_than(&other.route))
    }

    /// Adds a generated route that the file lacks.
    fn add(&mut self, generated: &Entry) {
        let (method, shape) = (&*generated.route.methods[0], &generated.shape);
        let name = generated.name();

        let decider = self.former.iter().position(|own| own.covers(method, shape) && own.stays_for(method));
        if let Some(index) = decider.filter(|index| self.former[*index].is_own_denial) {
            if generated.route.requirement != Requirement::Deny {
                self.remark(index, format!("it denies {name} of the document"));
            }
            return;
        }

        let route = self.with_inherited(generated, &name);

        // As part of another route, it could stand before a kept one.
        let entry = Entry { route, shape: shape.clone(), source: None, rank: generated.rank };
        let is_alone = self
            .entries
            .iter()
            .any(|kept| kept.rank.is_none() && kept.source != self.fallback && kept.overlaps(&entry));
        match self.entries.iter_mut().find(|other| !is_alone && other.rank.is_some() && other.is_like(&entry)) {
            Some(other) => {
                other.route.methods.extend(entry.route.methods);
                other.route.methods.sort_by_key(|method| METHODS.iter().position(|known| **known == **method));
            }
            None => self.entries.push(entry),
        }
    }

    /// Returns a new route with the restrictions that it inherits. It denies if it cannot have them.
    fn with_inherited(&mut self, generated: &Entry, name: &str) -> Route {
        let mut route = generated.route.clone();

        for (index, own) in inheritance::sources(&self.former, generated) {
            if !restrictions::are_lacking(&route, &own) {
                continue;
            }

            let overlaps = generated.shape.variants().iter().any(|it| it.overlaps(&self.former[index].shape));
            let cause = if overlaps { "" } else { ", which it matches at servers that ignore letter case," };
            let subject = format!("the new route for {name}{cause}");

            let names = restrictions::names(&own);
            if let Some(restricted) = restrictions::added(&route, &own) {
                let effect = if restricted.requirement == route.requirement { "" } else { ", so it is not public" };
                self.remark(index, format!("{subject} gets its {names}{effect}"));
                route = restricted;
                continue;
            }

            if own.requirement == Requirement::Deny {
                self.remark(index, format!("{subject} denies too"));
            } else {
                self.loss(index, format!("{subject} cannot get its {names}, so it denies; edit it"));
            }
            return Route { requirement: Requirement::Deny, subject_type: None, when: None, ..generated.route.clone() };
        }
        route
    }
}
