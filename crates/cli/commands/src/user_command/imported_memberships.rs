//! `quorate user imported-memberships`.

use crate::{
    in_realm::{InRealm, RealmClient},
    output::{Output, table},
};
use clap::Args;
use serde_json::{Value, json};
use std::error::Error;

const ACTION: &str = "groups?_action=reviewImported";

/// `quorate user imported-memberships`
#[derive(Clone, Debug, Args)]
pub struct ImportedMemberships {
    /// Only this group; may be repeated [default: all imported groups]
    #[arg(long = "group", value_name = "NAME")]
    pub groups: Vec<String>,
    /// Give them the source import, so that SCIM, a provider or a directory can end them
    #[arg(long, group = "decision")]
    pub convert: bool,
    /// Record them as an administrator's
    #[arg(long, group = "decision")]
    pub keep: bool,
    /// End those that no other system has confirmed
    #[arg(long, group = "decision", requires = "groups")]
    pub end: bool,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

impl ImportedMemberships {
    /// Returns the name of the decision in a request, and the sentence that reports it.
    fn decision(&self) -> (Option<&'static str>, &'static str) {
        if self.convert {
            (Some("convert"), "These memberships now have the source import, unless another system gives them.")
        } else if self.keep {
            (Some("keep"), "These memberships are now an administrator's.")
        } else if self.end {
            (Some("end"), "These memberships have ended, unless another system gives them.")
        } else {
            (None, "Nothing was changed. Decide with --convert, --keep or --end.")
        }
    }

    pub(super) fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let groups = match self.groups.is_empty() {
            true => serde_json::from_value(realm.send("POST", ACTION, Some(&json!({})))?["groups"].take())?,
            false => self.groups.clone(),
        };

        let (decision, result) = self.decision();
        let mut reports = Vec::new();
        for group in groups {
            let request = json!({"group": group, "decision": decision});
            reports
                .push(realm.send("POST", ACTION, Some(&request)).map_err(|error| format!("group {group}: {error}"))?);
        }

        let reports = Value::from(reports);
        let rows = table(&reports, &[("GROUP", "group"), ("MEMBERS", "members"), ("SUBGROUPS", "subgroups")]);
        Ok(Output::new(reports, format!("{rows}\n{result}")))
    }
}
