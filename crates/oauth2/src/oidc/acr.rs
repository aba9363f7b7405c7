//! Authentication context classes: which journey a request asks for, and which class it reached.
//!
//! | source             | requirement                                                   | implemented in                 |
//! |--------------------|---------------------------------------------------------------|--------------------------------|
//! | OIDC Core §5.5.1.1 | `claims`, then `acr_values`, then the defaults                | [`RequestedClasses::of`]       |
//! | AM                 | `loaMapping` maps classes to journeys; the first match counts | [`RequestedClasses::evaluate`] |
//! | AM                 | another journey was used: log in with the requested one       | [`RequestedClasses::evaluate`] |
//! | OIDC Core §5.5.1.1 | an essential class that cannot be reached is an error         | [`RequestedClasses::evaluate`] |
//! | AM                 | `acr` is the class that was reached, or `0`                   | [`RequestedClasses::evaluate`] |

use super::claims::Classes;
use crate::settings::{client::Client, provider::Provider};

/// Value of `acr` if no requested class was reached (ISO/IEC 29115).
const NOT_REACHED: &str = "0";

/// Classes that a request asks for, best first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestedClasses(Classes);

/// Login that the resource owner has completed.
#[derive(Clone, Copy, Debug)]
pub struct Login<'l> {
    /// Journey of the session.
    pub journey: &'l str,
    /// Whether this request has caused it.
    pub is_fresh: bool,
}

/// Result of comparing a login with the requested classes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The value of the claim `acr`.
    Reached(String),
    /// The user has to log in with this journey first.
    LogIn(String),
    /// An essential class cannot be reached.
    Impossible,
}

impl RequestedClasses {
    /// Returns the classes that apply to a request; `None` if nobody asks for any.
    pub fn of(
        requested: Option<Classes>,
        acr_values: Option<&str>,
        client: &Client,
        provider: &Provider,
    ) -> Option<Self> {
        let voluntary = |values: Vec<String>| Classes { values, essential: false };
        let listed = |list: &[Box<str>]| {
            (!list.is_empty()).then(|| voluntary(list.iter().map(|value| value.to_string()).collect()))
        };
        let named = || acr_values.map(|sent| voluntary(sent.split(' ').map(str::to_owned).collect()));
        let wanted = requested
            .or_else(named)
            .or_else(|| listed(&client.openid.default_classes))
            .or_else(|| listed(&provider.openid.default_classes));
        wanted.map(Self)
    }

    /// Returns the first class that has a journey, and that journey.
    pub fn mapped<'p>(&self, provider: &'p Provider) -> Option<(&String, &'p str)> {
        self.0.values.iter().find_map(|class| {
            let known = provider.openid.classes.iter().find(|(name, _)| **name == **class);
            known.map(|(_, journey)| (class, &**journey))
        })
    }

    /// Compares the user's login with the requested classes; `None` if the user has not logged in.
    pub fn evaluate(&self, provider: &Provider, login: Option<Login<'_>>) -> Verdict {
        let essential = &self.0.essential;
        let Some((class, journey)) = self.mapped(provider) else {
            return if *essential { Verdict::Impossible } else { Verdict::Reached(NOT_REACHED.to_owned()) };
        };
        match login {
            Some(login) if login.journey == journey && (login.is_fresh || !essential) => {
                Verdict::Reached(class.clone())
            }
            // The user was sent to the requested journey and came back from another one: do not send them again.
            Some(login) if login.is_fresh && *essential => Verdict::Impossible,
            Some(login) if login.is_fresh => Verdict::Reached(NOT_REACHED.to_owned()),
            _ => Verdict::LogIn(journey.to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn classes_choose_journeys_and_name_what_was_reached() {
        let provider = Provider::compile(&json!({ "advancedOIDCConfig": {
            "loaMapping": { "gold": "Strong", "bronze": "Simple" }, "defaultACR": ["bronze"] } }));
        let client =
            |defaults: &[&str]| Client::compile(&json!({ "coreOpenIDClientConfig": { "defaultAcrValues": defaults } }));
        let judge = |wanted: &RequestedClasses, journey: &str, is_fresh: bool| {
            let login = (!journey.is_empty()).then_some(Login { journey, is_fresh });
            wanted.evaluate(&provider, login)
        };
        let reached = |class: &str| Verdict::Reached(class.to_owned());
        let log_in = |journey: &str| Verdict::LogIn(journey.to_owned());

        let voluntary =
            RequestedClasses::of(None, Some("platinum gold bronze"), &client(&["x"]), &provider).expect("some");
        assert_eq!(judge(&voluntary, "", false), log_in("Strong"));
        assert_eq!(judge(&voluntary, "Simple", false), log_in("Strong"));
        assert_eq!(judge(&voluntary, "Strong", false), reached("gold"));
        assert_eq!(judge(&voluntary, "Simple", true), reached("0"), "no loop");

        let classes =
            |values: &[&str]| Classes { values: values.iter().map(|v| (*v).to_owned()).collect(), essential: true };
        let essential =
            RequestedClasses::of(Some(classes(&["gold"])), Some("bronze"), &client(&[]), &provider).expect("some");
        assert_eq!(judge(&essential, "Strong", false), log_in("Strong"), "essential classes need a new login");
        assert_eq!(judge(&essential, "Strong", true), reached("gold"));
        assert_eq!(judge(&essential, "Simple", true), Verdict::Impossible);
        let unknown = RequestedClasses::of(Some(classes(&["x"])), None, &client(&[]), &provider).expect("some");
        assert_eq!(judge(&unknown, "Strong", true), Verdict::Impossible);

        let of_client = RequestedClasses::of(None, None, &client(&["nope"]), &provider).expect("some");
        assert_eq!(judge(&of_client, "Simple", false), reached("0"));
        let of_provider = RequestedClasses::of(None, None, &client(&[]), &provider).expect("some");
        assert_eq!(judge(&of_provider, "Simple", false), reached("bronze"));
        assert_eq!(RequestedClasses::of(None, None, &client(&[]), &Provider::compile(&json!(null))), None);
    }
}
