//! A route that the file has before the update.

use super::{merge::Entry, restrictions};
use crate::api::openapi::{operations::METHODS, shape::Shape};
use quorate_policy::api::{Requirement, Route};

/// A route of the file, and what becomes of it.
pub(super) struct Former<'f> {
    pub route: &'f Route,
    pub shape: Shape,
    /// Its shape in one letter case.
    pub folded: Shape,
    /// Whether it denies requests that the document does not.
    pub is_own_denial: bool,
    /// Whether it is the last route, and stands for all requests without a route.
    pub is_fallback: bool,
    /// The routes of the document that it follows, each with one method.
    pub followed: Vec<Entry>,
    /// Whether it stays for methods that the document lacks.
    pub is_kept: bool,
    /// Whether the document gives any route a `subjectType`.
    has_flows: bool,
}

impl<'f> Former<'f> {
    pub fn new(route: &'f Route, is_last: bool, generated: &[Entry]) -> Self {
        let shape = Shape::of_route(route);
        let is_generated = |method: &str| {
            let mut denials = generated.iter().filter(|entry| entry.route.requirement == Requirement::Deny);
            denials.any(|entry| entry.shape == shape && entry.route.has_method(method))
        };

        let is_own_denial = route.requirement == Requirement::Deny
            && (route.methods.is_empty() || !route.methods.iter().all(|method| is_generated(method)));
        let is_fallback =
            is_last && &*route.path == "/*" && route.methods.is_empty() && restrictions::names(route).is_empty();
        let has_flows = generated.iter().any(|entry| entry.route.subject_type.is_some());
        let folded = shape.folded();

        Self { route, shape, folded, is_own_denial, is_fallback, followed: Vec::new(), is_kept: false, has_flows }
    }

    /// Returns its methods; the usual ones if it is for all.
    pub fn methods(&self) -> Vec<&str> {
        match self.route.methods.is_empty() {
            true => METHODS.to_vec(),
            false => self.route.methods.iter().map(|method| &**method).collect(),
        }
    }

    /// Returns the route of the document that it follows for a method.
    pub fn followed_for(&self, method: &str) -> Option<&Entry> {
        self.followed.iter().find(|entry| entry.route.has_method(method))
    }

    /// Whether the file still has it for a method after the update.
    pub fn stays_for(&self, method: &str) -> bool {
        self.is_kept || self.followed_for(method).is_some()
    }

    /// Whether it matches all requests with this method and shape, other than as the fallback.
    pub fn covers(&self, method: &str, shape: &Shape) -> bool {
        !self.is_fallback && self.route.has_method(method) && self.shape.contains(shape)
    }

    /// Whether it [`covers`](Self::covers) a shape only at servers that ignore letter case. `folded` is that shape in
    /// one letter case.
    pub fn covers_in_other_case(&self, method: &str, shape: &Shape, folded: &Shape) -> bool {
        self.route.has_method(method) && self.folded.contains(folded) && !self.shape.contains(shape)
    }

    /// Whether its only restriction is a `subjectType`, which the flows of a deleted operation may have given it.
    pub fn may_be_generated(&self) -> bool {
        let rest = Route { subject_type: None, ..self.route.clone() };
        let is_alone = self.route.subject_type.is_some() && restrictions::names(&rest).is_empty();

        self.has_flows && is_alone && !rest.methods.is_empty()
    }

    /// Like [`beyond_document`](Self::beyond_document), but `None` if it is removed and may be generated.
    pub fn hand_written(&self, method: &str) -> Option<Route> {
        self.beyond_document(method).filter(|_| self.stays_for(method) || !self.may_be_generated())
    }

    /// Returns it with only the restrictions that the document does not decide for a method; `None` if there are none.
    pub fn beyond_document(&self, method: &str) -> Option<Route> {
        let mut own = self.route.clone();

        if let Some(Entry { route: generated, .. }) = self.followed_for(method) {
            let becomes_public = generated.requirement == Requirement::Public && !restrictions::need_token(&own);
            if becomes_public || generated.subject_type.is_some() {
                own.subject_type = None;
            }
            if generated.when.is_some() {
                own.when = None;
            }
        }
        (self.is_own_denial || !restrictions::names(&own).is_empty()).then_some(own)
    }
}
