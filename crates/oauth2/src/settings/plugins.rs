//! Plugin points of the provider: what scripts or policies may decide instead of the server.
//!
//! | attributes of AM                 | decide on                             | implemented in                        |
//! |----------------------------------|---------------------------------------|---------------------------------------|
//! | `validateScope…`                 | requested scope                       | [`scope`](crate::scope)               |
//! | `accessTokenModification…`       | scope and content of access tokens    | [`modification`](crate::tokens::modification) |
//! | `oidcClaims…`                    | claims about users                    | [`userinfo`](crate::endpoints::userinfo)         |
//! | `evaluateScope…`                 | further members of `tokeninfo`        | [`tokeninfo`](crate::endpoints::tokeninfo)       |
//! | `authorizeEndpointDataProvider…` | parameters of authorization responses | `scripts::response`                   |
//! | `…MayActScript`                  | who may act for a token's subject     | `scripts::may_act`                    |

use super::claims::OverridableClaims;
use quorate_app::{scripts::built_in, state::settings::Attributes};
use serde_json::Value;
use std::sync::Arc;

/// Implementation behind a plugin point.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Plugin {
    /// The server's standard behaviour.
    #[default]
    BuiltIn,
    /// The policy engine decides on audience scopes (see [`audience`](crate::scope::audience)).
    Policy,
    /// The script with this id. One that the realm has as it was shipped is the standard behaviour.
    Script(Arc<str>),
    /// Not supported here. Its use fails: a request must not succeed as if nothing were configured.
    Unsupported,
}

impl Plugin {
    /// Reads an attribute that names a script.
    fn selected(group: Attributes<'_>, script: &str) -> Self {
        group.text(script).map_or(Self::BuiltIn, |script| Self::Script(script.into()))
    }
}

/// Scripts that say who may act for the subject of a token (RFC 8693 §4.4).
#[derive(Clone, Debug, Default)]
pub struct MayAct {
    /// For access tokens.
    pub access_token: Plugin,
    /// For ID tokens.
    pub id_token: Plugin,
}

impl MayAct {
    /// Reads a client's override group or the provider's core group.
    pub fn compile(group: Attributes<'_>) -> Self {
        Self {
            access_token: Plugin::selected(group, "accessTokenMayActScript"),
            id_token: Plugin::selected(group, "oidcMayActScript"),
        }
    }
}

/// Plugins of a provider or of a client; `None` inherits from the provider.
#[derive(Clone, Debug, Default)]
pub struct Plugins {
    /// Validates requested scope.
    pub validate_scope: Option<Plugin>,
    /// Modifies access tokens.
    pub modify_access: Option<Plugin>,
    /// Computes the claims about users.
    pub claims: Option<Plugin>,
    /// Claims of the server that it may replace.
    pub overridable: OverridableClaims,
    /// Adds to the information about access tokens.
    pub evaluate_scope: Option<Plugin>,
    /// Adds parameters to authorization responses.
    pub response_data: Option<Plugin>,
    /// Says who may act for the subject of a token.
    pub may_act: MayAct,
}

impl Plugins {
    /// Reads a client's override group or the provider's `pluginsConfig`.
    pub fn compile(group: Attributes<'_>) -> Self {
        Self {
            validate_scope: plugin(group, ["validateScopePluginType", "validateScopeClass", "validateScopeScript"]),
            modify_access: plugin(
                group,
                ["accessTokenModificationPluginType", "accessTokenModifierClass", "accessTokenModificationScript"],
            ),
            claims: scripted(group, ["oidcClaimsPluginType", "oidcClaimsScript"]),
            overridable: OverridableClaims::compile(group),
            evaluate_scope: scripted(group, ["evaluateScopePluginType", "evaluateScopeScript"]),
            response_data: scripted(
                group,
                ["authorizeEndpointDataProviderPluginType", "authorizeEndpointDataProviderScript"],
            ),
            may_act: MayAct::compile(group),
        }
    }

    /// Whether tokens can be issued with these plugins.
    pub fn are_served(&self) -> bool {
        ![&self.validate_scope, &self.modify_access].contains(&&Some(Plugin::Unsupported))
    }
}

/// Returns the provider's `pluginsConfig`. Older releases of AM name two scripts in other groups: these count where it
/// selects nothing of its own.
pub fn of_provider(document: &Value) -> Value {
    let own = Attributes::group(document, "pluginsConfig");
    let mut merged = document["pluginsConfig"].as_object().cloned().unwrap_or_default();
    for (group, kind, script) in [
        ("coreOAuth2Config", "accessTokenModificationPluginType", "accessTokenModificationScript"),
        ("coreOIDCConfig", "oidcClaimsPluginType", "oidcClaimsScript"),
    ] {
        let is_default =
            own.text(kind).is_none_or(|kind| kind == "SCRIPTED") && own.text(script).is_none_or(is_default_script);
        if let Some(older) = Attributes::group(document, group).text(script).filter(|_| is_default) {
            merged.extend([(kind.to_owned(), "SCRIPTED".into()), (script.to_owned(), older.into())]);
        }
    }
    merged.into()
}

fn plugin(group: Attributes<'_>, [kind, class, script]: [&str; 3]) -> Option<Plugin> {
    let standard = match group.text(kind)? {
        "PROVIDER" => return None,
        "POLICY" => return Some(Plugin::Policy),
        // AM's own classes are the built-in behaviour.
        "JAVA" => group.text(class).is_none_or(|class| class.starts_with("org.forgerock.o")),
        "SCRIPTED" => return Some(Plugin::selected(group, script)),
        _ => false,
    };
    Some(if standard { Plugin::BuiltIn } else { Plugin::Unsupported })
}

/// Reads a plugin point at which only a script replaces the standard behaviour.
fn scripted(group: Attributes<'_>, [kind, script]: [&str; 2]) -> Option<Plugin> {
    match group.text(kind)? {
        "PROVIDER" => None,
        "SCRIPTED" => Some(Plugin::selected(group, script)),
        _ => Some(Plugin::BuiltIn),
    }
}

/// Whether every realm has a script with this id.
pub fn is_default_script(script: &str) -> bool {
    built_in::find(script).is_some() || script == NEXT_MODIFICATION
}

/// Script that newer releases of AM select for the modification of access tokens. It is empty.
const NEXT_MODIFICATION: &str = "39c08084-1238-43e8-857f-2e11005eac49";

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_plugin_that_is_not_served_is_never_taken_for_the_standard_one() {
        let modify = |group: Value| {
            let document = json!({ "g": group });
            Plugins::compile(Attributes::group(&document, "g")).modify_access
        };
        let of = |kind: &str, script: &str| {
            modify(json!({ "accessTokenModificationPluginType": kind, "accessTokenModificationScript": script }))
        };
        assert_eq!(of("POLICY", "[Empty]"), Some(Plugin::Policy));
        assert_eq!(of("PROVIDER", "x"), None);
        assert_eq!(of("SCRIPTED", "[Empty]"), Some(Plugin::BuiltIn));
        assert_eq!(of("SCRIPTED", "some-id"), Some(Plugin::Script("some-id".into())));
        assert_eq!(of("GROOVY", "[Empty]"), Some(Plugin::Unsupported));
    }
}
