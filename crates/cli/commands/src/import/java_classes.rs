//! Selects a script in place of each custom Java class that can restrict tokens.

use super::dependencies::{Part, flag, is_for_clients, text};
use crate::transfer::{Item, placeholder_script::Placeholder};
use quorate_app::state::settings::SettingsGroup;
use quorate_base::text::hex;
use quorate_crest::Object;
use quorate_crypto::secrets::sha256;
use quorate_tokens::settings::config::{client::OverrideConfig, provider::PluginsConfig};
use serde_json::Value;

/// The attributes of a plugin point, and the type of its scripts.
struct PluginPoint {
    plugin_type: &'static str,
    class: &'static str,
    /// Class of older releases, which applies with any plugin type.
    legacy_class: Option<&'static str>,
    script: &'static str,
    context: &'static str,
}

const PLUGIN_POINTS: [PluginPoint; 3] = [
    PluginPoint {
        plugin_type: "validateScopePluginType",
        class: "validateScopeClass",
        legacy_class: Some("scopeImplementationClass"),
        script: "validateScopeScript",
        context: "OAUTH2_VALIDATE_SCOPE",
    },
    PluginPoint {
        plugin_type: "accessTokenModificationPluginType",
        class: "accessTokenModifierClass",
        legacy_class: None,
        script: "accessTokenModificationScript",
        context: "OAUTH2_ACCESS_TOKEN_MODIFICATION",
    },
    PluginPoint {
        plugin_type: "oidcClaimsPluginType",
        class: "oidcClaimsClass",
        legacy_class: None,
        script: "oidcClaimsScript",
        context: "OIDC_CLAIMS",
    },
];

impl PluginPoint {
    fn custom_class<'b>(&self, body: &'b Object) -> Option<&'b str> {
        let is_java = text(body, self.plugin_type).is_none_or(|name| name.eq_ignore_ascii_case("JAVA"));
        let attributes = is_java.then_some(self.class).into_iter().chain(self.legacy_class);

        attributes.filter_map(|name| text(body, name)).find(|class| !is_default_class(class))
    }

    /// Each import derives the same id, and so finds the script that an administrator has written.
    fn placeholder(&self, class: &str) -> Placeholder {
        let name = format!("{class} ({})", self.script);

        let mut id = hex::encode(&sha256(name.as_bytes()));
        id.truncate(32);
        for position in [8, 13, 18, 23] {
            id.insert(position, '-');
        }

        Placeholder { id, name, context: self.context.to_owned(), evaluator_version: None }
    }
}

/// Makes a provider, client or agent group select scripts instead of its classes. Returns their placeholders.
pub(super) fn replace(item: &mut Item) -> Vec<Placeholder> {
    let section = if Part::of(item) == Part::Provider {
        PluginsConfig::SECTION.name
    } else if is_for_clients(item) && flag(&item.body, "providerOverridesEnabled") == Some(true) {
        OverrideConfig::SECTION.name
    } else {
        return Vec::new();
    };

    let mut placeholders = Vec::new();
    for point in &PLUGIN_POINTS {
        let Some(class) = point.custom_class(&item.body) else { continue };
        let placeholder = point.placeholder(class);
        item.notes.push(format!("the Java class {class} cannot run here: the script {} replaces it", placeholder.id));

        let mut settings = item.body.get(section).and_then(Value::as_object).cloned().unwrap_or_default();
        settings.insert(point.plugin_type.into(), "SCRIPTED".into());
        settings.insert(point.script.into(), placeholder.id.as_str().into());
        item.body.insert(section.into(), Value::Object(settings));

        placeholders.push(placeholder);
    }
    placeholders
}

/// Whether a class implements AM's default behavior. Custom classes are often in AM's packages too.
fn is_default_class(class: &str) -> bool {
    class == "org.forgerock.openam.oauth2.OpenAMScopeValidator"
        || class.starts_with("org.forgerock.oauth2.core.plugins.registry.Default")
}
