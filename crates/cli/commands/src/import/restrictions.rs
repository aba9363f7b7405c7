//! Makes an import fail closed: an object is not written if a restriction that it depends on, directly or through other
//! objects, cannot be imported.

use super::dependencies::{self, Part};
use crate::{
    admin::{Session, Unreachable},
    transfer::{
        Contents, Item, Kind, Realm,
        script_conversion::{SHIPPED, is_edited},
    },
};
use quorate_app::state::layers::PROVIDER;
use quorate_crest::Object;
use quorate_scripts::built_in;
use std::collections::{BTreeMap, BTreeSet};

/// Reason why a dependency is missing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Loss {
    Failed,
    Skipped,
    GlobalScript,
    JavaClass,
}

impl Loss {
    const fn explanation(self) -> &'static str {
        match self {
            Self::Failed => "which has failed: correct that first",
            Self::Skipped => "which is not imported: provide it in JavaScript, in the files or on the server",
            Self::GlobalScript => "which AM shares among its realms: add it in JavaScript to the files of this realm",
            Self::JavaClass => "which cannot run here: select a script instead",
        }
    }
}

/// Dependencies of the objects of one realm.
#[derive(Default)]
struct Graph {
    dependencies: BTreeMap<Part, Vec<Part>>,
    lost: BTreeMap<Part, Loss>,
}

impl Graph {
    fn add(&mut self, item: &Item) {
        let needed = dependencies::of(item);
        let classes = needed.iter().filter(|part| matches!(part, Part::JavaClass(_)));

        self.lost.extend(classes.map(|class| (class.clone(), Loss::JavaClass)));
        self.dependencies.insert(Part::of(item), needed);

        if dependencies::is_denial(item) {
            self.dependencies.entry(Part::denials_beside(item)).or_default().push(Part::of(item));
        }
    }

    /// Records what the files have for `realm`, but cannot provide.
    fn add_losses(&mut self, realm: &str, contents: &Contents) {
        self.lost.extend(contents.global_scripts.iter().map(|id| (Part::Script(id.clone()), Loss::GlobalScript)));

        let left = contents.left.iter().filter(|left| left.realm == realm);
        let (shipped, others): (Vec<_>, Vec<_>) = left.partition(|left| left.why == SHIPPED);
        for script in shipped {
            self.lost.remove(&Part::Script(script.id.clone()));
        }

        for left in others {
            let part = match left.what.as_str() {
                "script" => Part::Script(left.id.clone()),
                "service" if left.broken && left.id == PROVIDER => Part::Provider,
                _ => continue,
            };
            self.lost.insert(part, if left.broken { Loss::Failed } else { Loss::Skipped });
        }

        // Another file may have a usable version.
        self.lost.retain(|part, _| !self.dependencies.contains_key(part));
    }

    /// Takes into account what the server has: scripts that were rewritten there, and a provider that is in no file.
    fn add_stored(&mut self, session: &mut Session, realm: &str) -> Result<(), Unreachable> {
        for (part, loss) in self.lost.clone() {
            if let Part::Script(id) = &part
                && loss != Loss::Failed
                && has_own_script(session, realm, id)?
            {
                self.lost.remove(&part);
            }
        }

        let mut parts = self.lost.keys().chain(self.dependencies.keys());
        if parts.any(|part| matches!(part, Part::Script(_))) && !self.dependencies.contains_key(&Part::Provider) {
            let provider = stored(session, realm, "service", PROVIDER)?.unwrap_or_default();
            self.dependencies.insert(Part::Provider, dependencies::of_provider(&provider));
        }
        Ok(())
    }

    fn obstacle(&self, object: &Part) -> Option<String> {
        let mut seen = BTreeSet::from([object]);
        let mut pending = vec![object];

        while let Some(user) = pending.pop() {
            for part in self.dependencies.get(user).into_iter().flatten().filter(|part| seen.insert(*part)) {
                if let Some(loss) = self.lost.get(part) {
                    let through = if user == object { String::new() } else { format!("through {user}, ") };
                    return Some(format!("{through}it depends on {part}, {}", loss.explanation()));
                }

                pending.push(part);
            }
        }
        None
    }
}

/// The dependencies of all objects in the files, and those of them that are missing.
#[derive(Default)]
pub struct Restrictions(BTreeMap<Realm, Graph>);

impl Restrictions {
    /// Finds what is missing before anything is written.
    pub(super) fn of(session: &mut Session, contents: &Contents) -> Result<Self, Unreachable> {
        let mut realms: BTreeMap<Realm, Graph> = BTreeMap::new();
        for item in &contents.items {
            realms.entry(item.realm.clone()).or_default().add(item);
        }

        for (realm, graph) in &mut realms {
            graph.add_losses(realm, contents);
            graph.add_stored(session, realm)?;
        }
        Ok(Self(realms))
    }

    /// Returns the reason why an object must not be written.
    pub(super) fn obstacle(&self, item: &Item) -> Option<String> {
        self.0.get(&item.realm).filter(|graph| !graph.lost.is_empty())?.obstacle(&Part::of(item))
    }

    /// Records the result of an attempt to write an object.
    pub(super) fn record(&mut self, item: &Item, has_failed: bool) {
        let Some(graph) = self.0.get_mut(&item.realm) else { return };

        match Part::of(item) {
            // A journey fails each login that reaches a missing node or journey.
            Part::Node(_) | Part::Journey(_) | Part::Other(_) => None,
            part if has_failed => graph.lost.insert(part, Loss::Failed),
            part => graph.lost.remove(&part),
        };
    }

    /// Records that the caller leaves an object out. For a built-in script, the server's version would run in its place.
    pub(super) fn skip(&mut self, session: &mut Session, item: &Item) -> Result<(), Unreachable> {
        let is_built_in = item.kind.member == "script" && built_in::find(&item.id).is_some();

        if is_built_in && !has_own_script(session, &item.realm, &item.id)? {
            self.0.entry(item.realm.clone()).or_default().lost.insert(Part::of(item), Loss::Skipped);
        }
        Ok(())
    }
}

fn has_own_script(session: &mut Session, realm: &str, id: &str) -> Result<bool, Unreachable> {
    Ok(stored(session, realm, "script", id)?.is_some_and(|script| is_edited(&script)))
}

fn stored(session: &mut Session, realm: &str, member: &str, id: &str) -> Result<Option<Object>, Unreachable> {
    let Some(kind) = Kind::of_member(member) else { return Ok(None) };
    let path = Item::new(kind, realm.to_owned(), None, id.to_owned(), Object::new()).path();
    let reply = session.send("GET", &path, kind.version, None)?;

    Ok(reply.json.as_object().filter(|_| reply.is_ok()).cloned())
}
