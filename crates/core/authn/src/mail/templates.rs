//! Templates of mails, in the format of the identity manager's `emailTemplate/{name}`.
//!
//! | rule                                                                  | implemented in     |
//! |-----------------------------------------------------------------------|--------------------|
//! | the realm's template, else the top-level realm's, else a built-in one | [`Template::find`] |
//! | `subject`, and `html` or `message`, in the language of the reader     | [`Template::fill`] |
//! | `{{object.name}}` stands for a value; other expressions are left out  | `filled`           |
//! | values are texts: escaped in HTML, without line breaks, and short     | `value`            |
//!
//! Values may be what a stranger typed into a form for somebody else's address. So built-in templates repeat only user
//! names, and no value is long enough for a letter of its own.

use super::settings::{MailSettings, SERVICE};
use crate::journey::context::{JourneyRequest, choose};
use quorate_app::{
    app::AppState,
    state::{layers::realm_key, views::Object},
};
use quorate_base::text::locales::Locales;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

/// Type of the service's instances that are templates.
pub const TEMPLATES: &str = "templates";

/// Name of the link with which a suspended journey goes on.
pub const LINK: &str = "resumeURI";

/// Maximum length of a value in a mail, in characters.
const MAX_VALUE: usize = 128;

static BUILT_IN: LazyLock<BTreeMap<String, Arc<Template>>> = LazyLock::new(|| {
    let all: BTreeMap<String, Value> = serde_json::from_str(include_str!("templates.json")).unwrap_or_default();
    all.into_iter().map(|(name, template)| (name, Arc::new(Template::read(&template)))).collect()
});

/// Template of a mail.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Template {
    /// Whether it may be used.
    is_enabled: bool,
    /// Sender; `None` for the realm's.
    from: Option<String>,
    /// Language for readers whose languages are missing.
    default_locale: String,
    /// Subjects by locale.
    subject: Map<String, Value>,
    /// Texts by locale.
    text: Map<String, Value>,
    is_html: bool,
    /// Style sheet for HTML.
    styles: String,
}

/// Text of a mail.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Text {
    /// Sender; `None` for the realm's.
    pub from: Option<String>,
    /// Subject.
    pub subject: String,
    /// Text.
    pub text: String,
    /// Whether the text is HTML.
    pub is_html: bool,
}

/// Whether the server has a template with this name in all realms.
pub fn is_built_in(name: &str) -> bool {
    BUILT_IN.contains_key(name)
}

impl Template {
    fn read(stored: &Value) -> Self {
        let text = |name: &str| stored.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let texts = |name: &str| stored.get(name).and_then(Value::as_object).cloned().unwrap_or_default();
        let (html, message) = (texts("html"), texts("message"));
        let has_html = !html.is_empty();
        Self {
            is_enabled: stored.get("enabled").and_then(Value::as_bool).unwrap_or(true),
            from: Some(text("from")).filter(|from| !from.is_empty()),
            default_locale: text("defaultLocale"),
            subject: texts("subject"),
            is_html: has_html || text("mimeType") != "text/plain",
            text: if has_html { html } else { message },
            styles: text("styles"),
        }
    }

    /// Returns the template with this name; `None` if there is none or it is disabled.
    pub fn find(app: &AppState, realm: &RealmPath, name: &str) -> Option<Arc<Self>> {
        let stored = [realm, &RealmPath::root()].into_iter().find_map(|realm| {
            let entry = app.views().entry(&realm_key(realm, &format!("{SERVICE}/{TEMPLATES}/{name}")))?;
            Some(entry.typed(Self::read))
        });
        stored.or_else(|| BUILT_IN.get(name).cloned()).filter(|template| template.is_enabled)
    }

    /// Fills in the values of `object`, in the language of `reader`.
    pub fn fill(&self, reader: &JourneyRequest, object: &Object) -> Text {
        self.fill_in(&reader.locales, object)
    }

    /// Fills in the values of `object`, in one of these languages.
    pub fn fill_in(&self, locales: &Locales, object: &Object) -> Text {
        let locales = locales.clone().or(&self.default_locale);
        let choose = |texts| choose(&locales, texts).unwrap_or_default();
        let text = filled(choose(&self.text), object, self.is_html);
        let styles = match self.styles.is_empty() || !self.is_html {
            true => String::new(),
            // Nothing in a style sheet ends it.
            false => format!("<style>{}</style>", self.styles.replace('<', "")),
        };
        Text {
            from: self.from.clone(),
            subject: filled(choose(&self.subject), object, false),
            text: styles + &text,
            is_html: self.is_html,
        }
    }
}

/// Returns the text of the realm's service, with the link if there is one, for templates that do not exist.
pub fn plain(settings: &MailSettings, object: &Object) -> Text {
    let link = object.get(LINK).and_then(Value::as_str).unwrap_or_default();
    let text = [settings.message.as_deref().unwrap_or_default(), link].join("\n\n");
    let subject = settings.subject.clone().unwrap_or_else(|| settings.from.clone());
    Text { from: None, subject, text: text.trim().to_owned(), is_html: false }
}

/// Replaces the expressions in a text.
fn filled(template: &str, object: &Object, is_html: bool) -> String {
    let mut text = String::with_capacity(template.len());
    let mut rest = template;
    while let Some((before, after)) = rest.split_once("{{") {
        text.push_str(before);
        let Some((expression, after)) = after.split_once("}}") else {
            rest = after;
            break;
        };
        if let Some(path) = expression.trim_matches(['{', '}', ' ']).strip_prefix("object.") {
            text.push_str(&value(object, path, is_html));
        }
        // Three braces end with one more.
        rest = if expression.starts_with('{') { after.strip_prefix('}').unwrap_or(after) } else { after };
    }
    text + rest
}

/// Returns the value at `path`, whose names are separated by dots; the first one of a list. Empty if there is none.
fn value(object: &Object, path: &str, is_html: bool) -> String {
    let mut names = path.split('.');
    let first = names.next().and_then(|name| object.get(name));
    let found = names.fold(first, |value, name| value?.get(name));
    let found = found.map(|value| value.get(0).unwrap_or(value));
    let plain = match found {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Number(_) | Value::Bool(_)) => found.map(Value::to_string).unwrap_or_default(),
        _ => String::new(),
    };
    let most = if path == LINK { usize::MAX } else { MAX_VALUE };
    let plain = plain.chars().map(|c| if c.is_control() { ' ' } else { c }).take(most);
    if !is_html {
        return plain.collect();
    }
    let mut escaped = String::new();
    for c in plain {
        match c {
            '&' | '<' | '>' | '"' | '\'' => escaped.push_str(&format!("&#{};", u32::from(c))),
            c => escaped.push(c),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::test::TestRequest;
    use quorate_app::{app::put, testing};
    use quorate_crest::Params;
    use quorate_raft::{DocumentKey, Kind, Precondition};
    use serde_json::json;

    fn object(value: Value) -> Object {
        value.as_object().cloned().expect("an object")
    }

    fn reader(app: &AppState, languages: &str) -> JourneyRequest {
        let request = TestRequest::default().insert_header(("Accept-Language", languages)).to_http_request();
        JourneyRequest::of(quorate_app::testing::consistent(app), &RealmPath::root(), &request, Params::default())
    }

    #[test]
    fn values_are_texts_and_nothing_else() {
        let object = object(json!({
            "givenName": ["<b>\"Al\"</b>"], "deep": {"n": 7}, "list": [], "resumeURI": "https://a/?b=1&c=2",
            "lines": "a\r\nb", "long": "x".repeat(1000),
        }));
        let fill = |template: &str, is_html| filled(template, &object, is_html);
        assert_eq!(fill("Hi {{object.givenName}}!", true), "Hi &#60;b&#62;&#34;Al&#34;&#60;/b&#62;!");
        assert_eq!(fill("Hi {{{object.givenName}}}!", true), "Hi &#60;b&#62;&#34;Al&#34;&#60;/b&#62;!");
        assert_eq!(fill("{{ object.deep.n }}|{{object.list}}|{{object.nothing.x}}|{{object.deep}}", true), "7|||");
        assert_eq!(fill("{{#if object.x}}a{{else}}b{{/if}}", true), "ab");
        assert_eq!(fill("<a href=\"{{object.resumeURI}}\">", true), "<a href=\"https://a/?b=1&#38;c=2\">");
        assert_eq!(fill("{{object.givenName}} {{object.lines}}", false), "<b>\"Al\"</b> a  b");
        assert_eq!(fill("{{object.long}}", true).len(), MAX_VALUE);
        assert_eq!(fill("a {{object.givenName", true), "a object.givenName");
    }

    #[actix_web::test]
    async fn a_realm_replaces_templates_of_the_top_level_realm_and_these_the_built_in_ones() {
        let (app, _) = testing::app().await;
        let alpha = RealmPath::from("/alpha");
        let subject = |realm: &RealmPath, languages: &str| {
            let template = Template::find(&app, realm, "registration");
            template.map(|template| template.fill(&reader(&app, languages), &Object::new()).subject)
        };
        assert_eq!(subject(&alpha, "de").as_deref(), Some("Bestätigen Sie Ihre E-Mail-Adresse"));
        assert_eq!(subject(&alpha, "it").as_deref(), Some("Confirm your email address"));
        let store = async |realm: &RealmPath, template: Value| {
            let key = realm_key(realm, "email/templates/registration");
            testing::write(&app, vec![put(key, Precondition::Any, &template, Vec::new(), false)])
                .await
                .expect("writes");
        };
        store(&RealmPath::root(), json!({"subject": {"en": "Top", "fr": "Haut"}, "defaultLocale": "fr"})).await;
        assert_eq!((subject(&alpha, "it").as_deref(), subject(&alpha, "en").as_deref()), (Some("Haut"), Some("Top")));
        let realm = DocumentKey::new(&RealmPath::root(), Kind::Realm, "/alpha");
        let realm = put(realm, Precondition::Absent, &json!({"active": true}), Vec::new(), false);
        testing::write(&app, vec![realm]).await.expect("writes");
        store(&alpha, json!({"enabled": false})).await;
        assert_eq!(subject(&alpha, "en"), None);
        assert_eq!(subject(&RealmPath::root(), "en").as_deref(), Some("Top"));
    }

    #[actix_web::test]
    async fn built_in_templates_are_complete() {
        let (app, _) = testing::app().await;
        let object = object(json!({"resumeURI": "https://link", "userName": "demo", "givenName": "Zyx"}));
        let languages = ["en", "de", "fr", "es", "ar"];
        for (name, has_link, has_name) in [
            ("registration", true, true),
            ("addressInUse", false, true),
            ("passwordChanged", false, true),
            ("factorChanged", false, true),
            ("addressChanged", false, true),
            ("codesBlocked", false, true),
            ("resetPassword", true, false),
            ("forgottenUsername", true, true),
            ("welcome", false, true),
        ] {
            let template = Template::find(&app, &RealmPath::root(), name).expect(name);
            let mut subjects = std::collections::BTreeSet::new();
            for language in languages {
                let text = template.fill(&reader(&app, language), &object);
                assert!(text.is_html && subjects.insert(text.subject), "{name} {language}");
                assert_eq!(text.text.contains("href=\"https://link\""), has_link, "{name} {language}: {}", text.text);
                assert_eq!(text.text.contains("demo"), has_name, "{name} {language}: {}", text.text);
                assert!(!text.text.contains("Zyx"), "strangers could write it");
            }
        }
    }
}
