//! The identity providers to which Keycloak's users are linked.
//!
//! The ID of an account is unique only at its issuer. So a link is imported only if the realm's provider with that name has
//! the export's issuer. A missing provider is created without its secret, and disabled: the server then guards the issuer.

use super::{export::Export, first_login, target::Target};
use crate::users::json::{is_blank, list, text};
use quorate_app::state::providers::{MANAGES_USERS, issuer};
use quorate_base::text::percent;
use quorate_commands::{
    admin::{Expected, Unreachable},
    transfer::report::{Entry, Verdict},
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Settings of a provider here, each with its name in Keycloak.
const SETTINGS: [(&str, &str); 6] = [
    ("clientId", "clientId"),
    ("issuer", "issuer"),
    ("authorizationEndpoint", "authorizationUrl"),
    ("tokenEndpoint", "tokenUrl"),
    ("userInfoEndpoint", "userInfoUrl"),
    ("jwksUriEndpoint", "jwksUrl"),
];

/// Member of a provider with the flow for users whom Keycloak does not know yet.
const FIRST_LOGIN: &str = "firstBrokerLoginFlowAlias";

/// Other members of a provider and of its `config` that do not restrict who signs in.
const HARMLESS: &str = "acceptsPromptNoneForwardFromClient addReadTokenRoleOnCreate alias allowedClockSkew \
    authenticateByDefault backchannelSupported caseSensitiveOriginalUsername claimFilterName claimFilterValue \
    clientAssertionAudience clientAssertionSigningAlg clientAuthMethod clientSecret config defaultScope disableNonce \
    disableTypeClaimCheck disableUserInfo displayName enabled forwardParameters githubJsonFormat guiOrder hideOnLogin \
    hideOnLoginPage internalId isAccessTokenJWT jwtX509HeadersEnabled linkOnly loginHint logoutUrl metadataDescriptorUrl \
    offlineAccess passMaxAge pkceEnabled pkceMethod providerId publicKeySignatureVerifier publicKeySignatureVerifierKeyId \
    requiresShortStateParameter sendClientIdOnLogout sendIdTokenOnLogout showInAccountConsole storeToken syncMode \
    tokenIntrospectionUrl trustEmail types uiLocales updateProfileFirstLoginMode useJwksUrl userIp validateSignature";

/// Returns a note with the settings of a provider that are not imported, if they may restrict who signs in.
fn lost_restrictions(source: &Value, realm: &Value) -> Option<String> {
    let is_harmless = |name: &str, value: &Value| {
        is_blank(value)
            || value == "false"
            || name == FIRST_LOGIN
            || SETTINGS.iter().any(|(_, own)| *own == name)
            || HARMLESS.split_whitespace().any(|known| known == name)
    };

    let members = [source, &source["config"]].into_iter().filter_map(Value::as_object).flatten();
    let lost = members.filter(|(name, value)| !is_harmless(name.as_str(), value));
    let of_flow = (!first_login::admits_everyone(realm, text(&source[FIRST_LOGIN]))).then_some(FIRST_LOGIN);
    let names = Vec::from_iter(lost.map(|(name, _)| name.as_str()).chain(of_flow)).join(", ");

    (!names.is_empty()).then(|| format!("these settings may restrict who signs in, and are not imported: {names}"))
}

/// A provider of the export, in the form that it has here.
struct Provider {
    type_id: &'static str,
    issuer: String,
    settings: Value,
}

impl Provider {
    /// Converts a provider. An error says why its links are left out.
    fn of(source: &Value) -> Result<Self, String> {
        let config = &source["config"];
        let given = SETTINGS.into_iter().filter(|(_, own)| !text(&config[*own]).is_empty());
        let mut settings = Value::from_iter(given.map(|(name, own)| (name, config[own].clone())));
        settings["enabled"] = false.into();
        // The export does not say which provider is the employer's.
        settings[MANAGES_USERS] = false.into();

        let (type_id, issuer) = match text(&source["providerId"]) {
            "oidc" | "keycloak-oidc" => {
                settings["scopes"] = json!(["openid", "profile", "email"]);
                if config["clientAuthMethod"] == "client_secret_basic" {
                    settings["clientAuthenticationMethod"] = "CLIENT_SECRET_BASIC".into();
                }
                ("oidcConfig", issuer(&settings))
            }
            "google" => ("googleConfig", "https://accounts.google.com".to_owned()),
            "github" if text(&config["baseUrl"]).is_empty() => {
                ("githubConfig", "https://github.com/login/oauth/access_token".to_owned())
            }
            other => return Err(format!("the IDs of its type `{other}` are not known to be the same here")),
        };

        if issuer.is_empty() {
            return Err("the export has no issuer for it".to_owned());
        }
        Ok(Self { type_id, issuer, settings })
    }

    /// Whether a provider of the realm is the same.
    fn is(&self, existing: &Value) -> bool {
        issuer(existing) == self.issuer
            || (self.settings["issuer"].is_null() && existing["tokenEndpoint"] == self.issuer)
    }
}

/// The providers whose links are imported.
#[derive(Default)]
pub(in crate::users) struct LinkedProviders {
    /// Those that the realm has with the export's issuer.
    pub names: BTreeSet<String>,
    /// Those at which nobody signs in to Keycloak. Their links of earlier imports end.
    unused: BTreeSet<String>,
    /// Whether the options leave all links out.
    is_ignored: bool,
}

impl LinkedProviders {
    /// Creates the providers that are missing, and returns the entries for the report.
    pub fn prepare(
        export: &Export,
        target: &mut Target<'_>,
        is_ignored: bool,
    ) -> Result<(Self, Vec<Entry>), Unreachable> {
        let mut linked = Self { is_ignored, ..Self::default() };
        let mut entries = Vec::new();

        let sources = list(&export.settings["identityProviders"]);
        let existing = if sources.is_empty() { Vec::new() } else { target.all_identity_providers()? };

        for source in sources {
            let alias = text(&source["alias"]);
            if source["enabled"] == false || source["linkOnly"] == true {
                linked.unused.insert(alias.to_owned());
            }
            let has_links = export.linked_providers.contains(alias) && !is_ignored && !linked.unused.contains(alias);

            let (verdict, note) = match (Provider::of(source), existing.iter().find(|it| it["_id"] == alias)) {
                (Ok(provider), Some(existing)) if provider.is(existing) => {
                    linked.names.insert(alias.to_owned());

                    let Some(lost) = lost_restrictions(source, &export.settings).filter(|_| has_links) else {
                        continue;
                    };
                    (Verdict::Unsupported, format!("{lost}; check that it admits only the same people here"))
                }
                _ if !has_links => continue,
                (Ok(provider), None) => match lost_restrictions(source, &export.settings) {
                    Some(lost) => (
                        Verdict::Unsupported,
                        format!(
                            "{lost}; create it so that it admits the same people, and repeat the import for its links"
                        ),
                    ),
                    None => create(target, alias, &provider)?,
                },
                (Ok(Provider { issuer, .. }), Some(_)) => (
                    Verdict::Unsupported,
                    format!("its links are left out, because they are of {issuer}, and it has another issuer here"),
                ),
                (Err(cause), _) => (Verdict::Unsupported, format!("its links are left out, because {cause}")),
            };

            linked.names.extend((verdict == Verdict::Created).then(|| alias.to_owned()));
            let object = format!("identity provider {alias}");
            entries.push(Entry { realm: target.realm.to_owned(), object, verdict, notes: vec![note] });
        }
        Ok((linked, entries))
    }

    /// Removes the links of a user that are not meant to be imported. Returns a note for each other one that is left out.
    pub fn apply(&self, links: &mut BTreeMap<String, String>) -> Vec<String> {
        links.retain(|provider, _| !self.is_ignored && !self.unused.contains(provider));

        let left_out = links.keys().filter(|provider| !self.names.contains(*provider));
        left_out.map(|provider| format!("its link to the identity provider {provider} is left out")).collect()
    }
}

fn create(target: &mut Target<'_>, alias: &str, provider: &Provider) -> Result<(Verdict, String), Unreachable> {
    if !target.dry_run {
        let path =
            format!("realm-config/services/SocialIdentityProviders/{}/{}", provider.type_id, percent::encode(alias));
        let reply = target.send_if("PUT", &path, Some(&provider.settings), &Expected::Absent)?;

        if !reply.is_ok() {
            return Ok((Verdict::Failed, reply.message()));
        }
    }

    let note = "it is disabled, and keeps the links of its users: set its clientSecret and loginJourney, and enable it; \
                if it knows your employees, also set managesUsers or scimClient";
    Ok((Verdict::Created, note.to_owned()))
}
