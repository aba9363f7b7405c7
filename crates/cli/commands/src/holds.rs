//! `quorate holds`: what administrators have tightened or removed in an API or a client, and its owners cannot undo.

use crate::{
    admin::Access,
    in_realm::{InRealm, RealmClient},
    output::{Output, table},
};
use clap::{ArgGroup, Args, Subcommand, builder::NonEmptyStringValueParser};
use quorate_base::{exit::Exit, text::percent};
use serde_json::{Value, json};
use std::error::Error;

/// `quorate holds`
#[derive(Clone, Debug, Subcommand)]
pub enum HoldsCommand {
    /// List the holds of an API or a client
    List(HeldObject),
    /// Hold settings at their present values (administrators only)
    ///
    /// `routes` holds an API's routes that deny or have a condition, and `protectedRoutes` also those that need a token.
    Add(Selection),
    /// Leave settings or removed entries to the owners (administrators only)
    ///
    /// Takes the names that `quorate holds list` shows, or `removed` for all removed entries. No value changes.
    Release(Selection),
}

/// `quorate holds list`
#[derive(Clone, Debug, Args)]
#[command(group(ArgGroup::new("object").required(true)))]
pub struct HeldObject {
    /// Name of the API
    #[arg(long, value_name = "API", group = "object", value_parser = NonEmptyStringValueParser::new())]
    api: Option<String>,
    /// Id of the client
    #[arg(long, value_name = "ID", group = "object", value_parser = NonEmptyStringValueParser::new())]
    client: Option<String>,
    #[command(flatten)]
    options: InRealm,
}

/// `quorate holds add` and `release`
#[derive(Clone, Debug, Args)]
pub struct Selection {
    /// Names of settings or holds
    #[arg(value_name = "NAME", required = true)]
    names: Vec<String>,
    #[command(flatten)]
    object: HeldObject,
}

impl HoldsCommand {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        match self {
            Self::List(object) => object.options.run(Access::Read, |realm| list(realm, object)),
            Self::Add(selection) => selection.run("hold"),
            Self::Release(selection) => selection.run("release"),
        }
    }
}

impl HeldObject {
    fn path(&self) -> String {
        let collection = if self.api.is_some() { "apis" } else { "realm-config/agents/OAuth2Client" };
        let name = self.api.as_deref().or(self.client.as_deref()).unwrap_or_default();

        format!("{collection}/{}/holds", percent::encode(name))
    }
}

impl Selection {
    fn run(&self, action: &str) -> Exit {
        let path = format!("{}?_action={action}", self.object.path());
        let body = json!({"settings": self.names});

        self.object.options.run(Access::Write, |realm| realm.send("POST", &path, Some(&body)).map(shown))
    }
}

fn list(realm: &mut RealmClient, object: &HeldObject) -> Result<Output, Box<dyn Error>> {
    realm.send("GET", &object.path(), None).map(shown)
}

fn shown(mut response: Value) -> Output {
    let held = response["held"].take();
    let holds = held.as_object().into_iter().flatten();
    let rows: Vec<Value> = holds.map(|(name, value)| json!({"name": name, "value": value})).collect();

    if rows.is_empty() {
        return Output::new(held, "Nothing is held.\n".to_owned());
    }
    Output::new(held, table(&rows.into(), &[("HOLD", "name"), ("VALUE OR REMOVED ENTRY", "value")]))
}
