//! Selects the service (tree, chain or module) for a request.
//!
//! | `authIndexType`             | implemented in                                                          |
//! |-----------------------------|-------------------------------------------------------------------------|
//! | none                        | [`RequestedService::Default`]: the realm's default                      |
//! | `service`                   | [`RequestedService::Service`]                                           |
//! | `module`, `module_instance` | [`RequestedService::Module`], if the realm allows it                    |
//! | `level`                     | [`RequestedService::Level`]: modules with at least this level           |
//! | `composite_advice`          | [`RequestedService::Advice`]: any of the services it names              |
//! | `transaction`               | [`RequestedService::Transaction`]: the service that its policy requires |
//! | `resource`                  | [`RequestedService::Resource`]: the service that policies advise        |
//! | `user`, `role`              | legacy, not supported: 400                                              |
//! | other                       | 400 `Unknown Authentication Index Type`                                 |

use super::{
    context::JourneyContext,
    failure::{Code, Failure},
    model,
    state::Service,
};
use quorate_app::{audit::Purpose, identity::caller::Caller, state::consensus::Unavailable};
use quorate_crest::Params;
use quorate_decisions::{DecisionSubject, NoDecision, Question};
use quorate_policy::{circumstances::Environment, condition::outside::Strategy, model::PolicySet};
use quorate_raft::Kind;
use std::iter;

/// Longest accepted advice, bytes, and largest number of services in it.
const MAX_ADVICE_BYTES: usize = 8192;
const MAX_ADVICES: usize = 16;

/// Name of the advice that contains a transaction.
const TRANSACTION: &str = "TransactionConditionAdvice";

/// Service that a request asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestedService {
    /// The realm's default service.
    Default,
    /// Tree or chain with this name.
    Service(String),
    /// Module with this name.
    Module(String),
    /// Any module with at least this level.
    Level(i32),
    /// Any of these.
    Advice(Vec<RequestedService>),
    /// The service that confirms the transaction with this id.
    Transaction(String),
    /// The service that policies advise for this resource.
    Resource(String),
}

/// Requested service, and the parameters that asked for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Index {
    /// Requested service.
    pub wanted: RequestedService,
    /// `authIndexType` and `authIndexValue`, as sent.
    pub told: Option<(String, String)>,
}

impl Index {
    /// Reads the request parameters.
    ///
    /// # Errors
    /// 400 for an unknown type, or a value that does not match the type.
    pub fn of(context: &JourneyContext<'_>, params: &Params) -> Result<Self, Failure> {
        let value = params.get("authIndexValue").filter(|value| !value.is_empty());
        let Some(kind) = params.get("authIndexType").filter(|kind| !kind.is_empty()) else {
            return match value {
                None => Ok(Self { wanted: RequestedService::Default, told: None }),
                Some(_) => Err(Failure::plain(Code::NoConfiguration)),
            };
        };
        let kind = kind.to_ascii_lowercase();
        let known = ["service", "module", "module_instance", "level", "composite_advice", "transaction", "resource"]
            .contains(&kind.as_str());
        let wanted = match (kind.as_str(), value) {
            ("user" | "role", _) => Err(Failure::plain(Code::NoConfiguration)),
            _ if !known => Err(Failure::bad_request("Unknown Authentication Index Type")),
            ("service", None) => Ok(RequestedService::Default),
            ("service", Some(name)) => Ok(RequestedService::Service(name.to_owned())),
            ("module" | "module_instance", Some(name)) => Ok(RequestedService::Module(name.to_owned())),
            ("level", level) => {
                let level = level.and_then(|level| level.trim().parse().ok());
                level.map(RequestedService::Level).ok_or_else(|| Failure::plain(Code::InvalidLevel))
            }
            ("composite_advice", Some(advice)) => {
                let pairs = parse(advice).unwrap_or_default();
                let advices = scene_advices(context, &pairs);
                let transaction = || pairs.iter().find(|(name, _)| name == TRANSACTION).map(|(_, id)| id.clone());
                // Other advice has precedence over a transaction.
                match advices.is_empty() {
                    false => Ok(RequestedService::Advice(advices)),
                    true => transaction()
                        .map(RequestedService::Transaction)
                        .ok_or_else(|| Failure::plain(Code::NoConfiguration)),
                }
            }
            ("resource", Some(url)) if url.len() <= MAX_ADVICE_BYTES => Ok(RequestedService::Resource(url.to_owned())),
            ("transaction", Some(id)) => Ok(RequestedService::Transaction(id.to_owned())),
            _ => Err(Failure::plain(Code::NoConfiguration)),
        }?;
        Ok(Self { wanted, told: Some((kind, value.unwrap_or_default().to_owned())) })
    }
}

/// Converts advice to services of this realm. Advice for other realms is ignored.
fn scene_advices(context: &JourneyContext<'_>, pairs: &[(String, String)]) -> Vec<RequestedService> {
    let own = |value: &str| match value.split_once(':') {
        Some((realm, rest)) if realm.starts_with('/') => (realm == context.realm.as_str()).then(|| rest.to_owned()),
        _ => Some(value.to_owned()),
    };
    // A realm is named by its path, with or without the first slash.
    let is_here = |named: &str| {
        let path = context.realm.as_str();
        named == path || (!named.is_empty() && path.strip_prefix('/') == Some(named))
    };
    let wanted = |(name, value): &(String, String)| match name.as_str() {
        "AuthLevelConditionAdvice" => own(value)?.parse().ok().map(RequestedService::Level),
        "AuthenticateToServiceConditionAdvice" | "AuthenticateToTreeConditionAdvice" => {
            own(value).map(RequestedService::Service)
        }
        "AuthSchemeConditionAdvice" => own(value).map(RequestedService::Module),
        "AuthenticateToRealmConditionAdvice" => is_here(value).then_some(RequestedService::Default),
        _ => None,
    };
    pairs.iter().filter_map(wanted).take(MAX_ADVICES).collect()
}

/// Parses an `<Advices>` document into pairs of name and value. Only the known elements, attributes and text are
/// allowed.
fn parse(xml: &str) -> Option<Vec<(String, String)>> {
    if xml.len() > MAX_ADVICE_BYTES {
        return None;
    }
    let (mut rest, mut open, mut pairs) = (xml.trim(), Vec::new(), Vec::new());
    let mut name = None;
    while let Some(after) = rest.strip_prefix('<') {
        let (tag, text) = after.split_once('>')?;
        if tag.starts_with(['!', '?']) || open.len() > 8 {
            return None;
        }
        let (text, next) = text.split_at(text.find('<').unwrap_or(text.len()));
        let closing = tag.strip_prefix('/');
        let single = tag.ends_with('/');
        let body = tag.trim_end_matches('/');
        let element = body.split_whitespace().next()?;
        match (closing, element) {
            (Some(closed), _) => {
                if open.pop()? != closed.trim() {
                    return None;
                }
                if closed.trim() == "AttributeValuePair" {
                    name = None;
                }
            }
            (None, "Attribute") => {
                let (_, quoted) = body.split_once("name=")?;
                let quote = quoted.chars().next().filter(|quote| ['"', '\''].contains(quote))?;
                name = Some(unescape(quoted.get(1..)?.split(quote).next()?)?);
            }
            (None, "Value") if !single => pairs.push((name.clone()?, unescape(text.trim())?)),
            (None, "Advices" | "AttributeValuePair" | "Value") => {}
            (None, _) => return None,
        }
        if closing.is_none() && !single {
            open.push(element);
        }
        if element != "Value" && !text.trim().is_empty() {
            return None;
        }
        rest = next.trim_start();
    }
    (rest.is_empty() && open.is_empty()).then_some(pairs)
}

fn unescape(text: &str) -> Option<String> {
    let mut parts = text.split('&');
    let mut out = parts.next()?.to_owned();
    for part in parts {
        let (entity, rest) = part.split_once(';')?;
        out.push(match entity {
            "amp" => '&',
            "lt" => '<',
            "gt" => '>',
            "quot" => '"',
            "apos" => '\'',
            _ => return None,
        });
        out.push_str(rest);
    }
    Some(out)
}

impl RequestedService {
    /// Converts the strategy of a policy to a service of this realm; `None` if it does not apply here.
    pub fn confirming(context: &JourneyContext<'_>, strategy: &str, specifier: &str) -> Option<Self> {
        let advice = match Strategy::of(strategy)? {
            Strategy::Realm => "AuthenticateToRealmConditionAdvice",
            Strategy::Tree => "AuthenticateToTreeConditionAdvice",
            Strategy::Level => "AuthLevelConditionAdvice",
            Strategy::Service => "AuthenticateToServiceConditionAdvice",
            Strategy::Module => "AuthSchemeConditionAdvice",
        };
        scene_advices(context, &[(advice.to_owned(), specifier.to_owned())]).pop()
    }

    /// Returns the service that the policies of the default set advise to the owner of `existing` for access to
    /// `resource`. This only evaluates policies and grants nothing. Without a session there is no advice.
    ///
    /// # Errors
    /// 400 if no advice applies to this realm.
    pub async fn for_resource(
        context: &JourneyContext<'_>,
        resource: &str,
        existing: Option<&Caller>,
    ) -> Result<Self, Failure> {
        let none = || Failure::plain(Code::NoConfiguration);
        let (app, realm, name) = (context.app, context.realm, PolicySet::DEFAULT);
        let set = app.policy_set(realm, name).ok_or_else(none)?;
        let who =
            existing.map(|caller| DecisionSubject::session(app, caller, context.request.from)).ok_or_else(none)?;
        let environment = Environment::new();
        let question = Question {
            app,
            http: &context.request.http,
            realm,
            name,
            set: &set,
            who: &who,
            environment: &environment,
            purpose: Purpose::Advice,
        };
        let decisions = question.try_out(&[resource.to_owned()]).await.map_err(|refused| match refused {
            NoDecision::Rejected(_) => none(),
            NoDecision::Unrecorded(_) => Unavailable::Overloaded.into(),
            NoDecision::Unavailable(unavailable) => unavailable.into(),
        })?;
        let advices = decisions.iter().flat_map(|decision| &decision.advices);
        let pairs: Vec<_> =
            advices.flat_map(|(name, values)| values.iter().map(|value| (name.clone(), value.clone()))).collect();
        let advices = scene_advices(context, &pairs);
        if advices.is_empty() { Err(none()) } else { Ok(Self::Advice(advices)) }
    }

    /// Whether the session of `caller` already satisfies the request.
    pub fn is_satisfied(&self, caller: &Caller) -> bool {
        match self {
            Self::Default => true,
            Self::Service(name) => {
                caller.session.data.properties.get("Service").is_some_and(|service| **service == **name)
            }
            Self::Module(_) | Self::Transaction(_) | Self::Resource(_) => false,
            Self::Level(level) => caller.session.data.auth_level >= *level,
            Self::Advice(any) => any.iter().any(|wanted| wanted.is_satisfied(caller)),
        }
    }

    /// Returns the suitable services: one, or several to choose from. Some trees can only be used to confirm
    /// transactions.
    ///
    /// # Errors
    /// The last error, if no service is suitable.
    pub async fn services(&self, context: &JourneyContext<'_>, confirming: bool) -> Result<Vec<Service>, Failure> {
        let mut found: Vec<Service> = Vec::new();
        let mut refused = Failure::plain(Code::NoConfiguration);
        let all: Vec<&Self> = match self {
            Self::Advice(any) => any.iter().collect(),
            one => iter::once(one).collect(),
        };
        for wanted in all {
            match wanted.one(context, confirming).await {
                Ok(services) => {
                    found.extend(services.into_iter().filter(|new| !found.contains(new)).collect::<Vec<_>>())
                }
                Err(failure) => refused = failure,
            }
        }
        if found.is_empty() { Err(refused) } else { Ok(found) }
    }

    async fn one(&self, context: &JourneyContext<'_>, confirming: bool) -> Result<Vec<Service>, Failure> {
        match self {
            Self::Default => service(context, &context.settings.core.org_config, confirming),
            Self::Service(name) if name == crate::settings::ADMIN_SERVICE => {
                service(context, &context.settings.core.admin_auth_module, confirming)
            }
            Self::Service(name) => service(context, name, confirming),
            Self::Module(_) | Self::Level(_) if !context.settings.security.module_based_auth_enabled => {
                Err(Failure::plain(Code::ModulesNotAllowed))
            }
            Self::Module(name) => match model::module(context.app, context.realm, name) {
                Some(module) if module.can_run() => Ok(vec![Service::Module(name.clone())]),
                Some(_) => Err(Failure::plain(Code::NoConfiguration)),
                None => Err(Failure::plain(Code::NoModule)),
            },
            Self::Level(level) => {
                let stored = context.app.rows(context.realm, Kind::AuthenticationModule);
                let names = stored.iter().filter_map(|row| row.id.split_once('/').map(|(_, name)| name.to_owned()));
                let gives = |name: &String| {
                    model::module(context.app, context.realm, name)
                        .is_some_and(|module| module.can_run() && module.level >= *level)
                };
                Ok(names.filter(gives).take(MAX_ADVICES).map(Service::Module).collect())
            }
            Self::Advice(_) | Self::Transaction(_) | Self::Resource(_) => Err(Failure::plain(Code::NoConfiguration)),
        }
    }
}

/// Finds a tree or chain. A tree has precedence over a chain of the same name.
fn service(context: &JourneyContext<'_>, name: &str, confirming: bool) -> Result<Vec<Service>, Failure> {
    let none = || Failure::plain(Code::NoConfiguration);
    if model::tree_exists(context.app, context.realm, name) {
        let tree = model::tree(context.app, context.realm, name).ok_or_else(none)?;
        let usable = !tree.inner_tree_only && (confirming || !tree.transactional_only);
        return if usable { Ok(vec![Service::Tree(name.to_owned())]) } else { Err(none()) };
    }
    model::chain(context.app, context.realm, name).map(|_| vec![Service::Chain(name.to_owned())]).ok_or_else(none)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advice_is_read_and_nothing_else() {
        let pair = |name: &str, value: &str| {
            format!("<AttributeValuePair><Attribute name=\"{name}\"/><Value>{value}</Value></AttributeValuePair>")
        };
        let both = format!("<Advices>\n{}{}</Advices>", pair("A", "/:x&amp;y"), pair("B", "7"));
        let text = |of: &str| of.to_owned();
        assert_eq!(parse(&both), Some(vec![(text("A"), text("/:x&y")), (text("B"), text("7"))]));
        let two = "<Advices><AttributeValuePair><Attribute name='A' /><Value>1</Value><Value>2</Value></AttributeValuePair></Advices>";
        assert_eq!(parse(two), Some(vec![(text("A"), text("1")), (text("A"), text("2"))]));
        assert_eq!(parse("<Advices/>"), Some(Vec::new()));
        for hostile in [
            "<!DOCTYPE x [<!ENTITY a \"b\">]><Advices/>",
            "<?xml version=\"1.0\"?><Advices/>",
            "<Advices>",
            "<Advices></Other>",
            "<Advices><Value>x</Value></Advices>",
            "<Advices><AttributeValuePair><Attribute name=\"A\"/><Value>&x;</Value></AttributeValuePair></Advices>",
            "<Advices><AttributeValuePair><Attribute name=/><Value>1</Value></AttributeValuePair></Advices>",
            "<Advices>text</Advices>",
            "<script>x</script>",
            "</Advices>",
            "<",
            "<>",
            "x<Advices/>",
            "<Advices/>x",
        ] {
            assert_eq!(parse(hostile), None, "{hostile}");
        }
        assert_eq!(parse(&"<Advices>".repeat(20)), None);
        assert_eq!(parse(&format!("<Advices>{}</Advices>", " ".repeat(MAX_ADVICE_BYTES))), None);
    }
}
