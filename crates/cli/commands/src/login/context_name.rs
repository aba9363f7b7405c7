//! The name under which a new login is stored. A context keeps its server and realm unless `--context` names it.

use crate::admin::{contexts::Contexts, options::Target};
use clap::{ArgMatches, Args, Command, FromArgMatches, parser::ValueSource};
use std::io;

const DEFAULT: &str = "default";

/// Where the value of `--context` has come from. It adds no option.
#[derive(Clone, Copy, Debug)]
pub(super) struct ContextSource {
    /// Whether that is `QUORATE_CONTEXT`.
    pub is_variable: bool,
}

impl FromArgMatches for ContextSource {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self { is_variable: matches.value_source("context") == Some(ValueSource::EnvVariable) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for ContextSource {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// How a command names its context.
#[derive(Clone, Copy)]
pub(super) enum Named<'n> {
    /// With `--context`.
    ByOption(&'n str),
    /// With `QUORATE_CONTEXT`, which a shell may have exported long before.
    ByVariable(&'n str),
    /// It names none.
    Not,
}

impl<'n> Named<'n> {
    /// Returns the context that fills in what the options leave open.
    pub(super) fn selected(self, contexts: &'n Contexts) -> &'n str {
        match self {
            Self::ByOption(name) | Self::ByVariable(name) => name,
            Self::Not => contexts.current.as_deref().unwrap_or(DEFAULT),
        }
    }

    /// Returns the context for a login at `target`.
    ///
    /// # Errors
    /// If the variable names the context of another server or realm.
    pub(super) fn for_login(self, contexts: &'n Contexts, target: &Target) -> io::Result<String> {
        let selected = self.selected(contexts);

        match (self, other_target(contexts, selected, target)) {
            (Self::ByOption(_), _) | (_, None) => Ok(selected.to_owned()),
            (Self::ByVariable(name), Some(Target { url, realm, .. })) => Err(io::Error::other(format!(
                "QUORATE_CONTEXT names the login `{name}`, which is for realm {realm} at {url}: name a context with \
                 --context, or run `quorate logout` first"
            ))),
            (Self::Not, Some(_)) => Ok(default_name(contexts, target)),
        }
    }
}

/// Returns the server and realm of the context `name`, if they are not those of `target`.
fn other_target<'c>(contexts: &'c Contexts, name: &str, target: &Target) -> Option<&'c Target> {
    let stored = &contexts.logins.get(name)?.target;

    (!stored.is_same_realm(target)).then_some(stored)
}

/// Returns the first of `default`, `default-2` and so on that is free, or is already for `target`.
fn default_name(contexts: &Contexts, target: &Target) -> String {
    let mut name = DEFAULT.to_owned();
    let mut number = 1_u32;

    while other_target(contexts, &name, target).is_some() {
        number += 1;
        name = format!("{DEFAULT}-{number}");
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admin::{
        contexts::{Login, Proof},
        remote::TlsOptions,
    };

    fn target(url: &str, realm: &str) -> Target {
        Target { url: url.to_owned(), realm: realm.to_owned(), tls: TlsOptions::default() }
    }

    #[test]
    fn only_the_option_gives_a_context_another_server_or_realm() {
        let login = |url: &str| Login {
            target: target(url, "/"),
            user: "ada".to_owned(),
            proof: Proof::Session(String::new()),
        };
        let logins = [("production".to_owned(), login("a")), ("default".to_owned(), login("b"))];
        let contexts = Contexts { current: Some("production".to_owned()), logins: logins.into() };

        for (named, url, realm, expected) in [
            (Named::Not, "a", "/", Some("production")),
            (Named::Not, "a", "/alpha", Some("default-2")),
            (Named::Not, "b", "/", Some("default")),
            (Named::Not, "c", "/", Some("default-2")),
            (Named::ByOption("production"), "c", "/", Some("production")),
            (Named::ByVariable("production"), "a", "/", Some("production")),
            (Named::ByVariable("production"), "a", "/alpha", None),
            (Named::ByVariable("production"), "c", "/", None),
            (Named::ByVariable("job"), "c", "/", Some("job")),
        ] {
            let name = named.for_login(&contexts, &target(url, realm)).ok();

            assert_eq!(name.as_deref(), expected, "{url} {realm}");
        }
    }
}
