//! The login: one step of a journey is one form, with its questions in order and one main button.

use super::control::{self, Control};
use crate::passkey;
use actix_web::{
    HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderValue},
    },
};
use askama::Template;
use quorate_app::state::providers;
use quorate_authn::journey::prompt::Prompt;
use quorate_pages::{Cache, Frame, i18n::Text, link::Href, theme::ProviderButton};

/// A step to show.
pub struct Step<'s> {
    /// Path of the form, with the parameters of the login.
    pub action: &'s str,
    /// Hidden fields: the state of the journey and the proof of the form.
    pub fields: Vec<(&'s str, &'s str)>,
    /// Questions, and texts of the administrator.
    pub prompt: &'s Prompt,
    /// Name of the application that asks for the login.
    pub client: Option<&'s str>,
    /// User name from an earlier step.
    pub username: Option<&'s str>,
    /// User name to fill in, if this step asks for it.
    pub name: Option<&'s str>,
    /// Message about the last attempt.
    pub problem: Option<String>,
    /// Address that asks again, if the step waits for something. Browsers without script open it by themselves.
    pub again: Option<&'s str>,
    /// Address that starts a new login; empty on a page that is not part of a login.
    pub restart: &'s str,
    /// Address that gives up and leads back to the application.
    pub cancel: Option<&'s str>,
}

#[derive(Template)]
#[template(path = "login.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    /// Application that wants the login, unless the title names it.
    lead: Option<String>,
    step: &'p Step<'p>,
    /// User name from an earlier step, unless this one asks for it.
    username: Option<&'p str>,
    controls: Vec<Control>,
    /// Time until a browser without script asks again, seconds.
    wait: u64,
    /// Whether the form needs a button of its own.
    has_button: bool,
    /// Whether that button stands among others.
    has_beside: bool,
    /// Text of that button.
    button: String,
    cancel: Option<(Href, String)>,
    /// Links to the journeys that the realm offers beside a login.
    offers: Vec<(Href, String)>,
    /// Links that start a login at an identity provider.
    providers: Vec<(Href, String)>,
    /// Address of the script that asks for a passkey.
    passkey_script: Option<String>,
    /// Field that gets the focus.
    focus: String,
}

impl<'s> Step<'s> {
    /// Creates a step that has only a text and a button.
    pub const fn confirmation(action: &'s str, prompt: &'s Prompt) -> Self {
        Self {
            action,
            fields: Vec::new(),
            prompt,
            client: None,
            username: None,
            name: None,
            problem: None,
            again: None,
            restart: action,
            cancel: None,
        }
    }

    /// Returns the links to password reset and registration, for a step of any other journey that has not identified a
    /// user yet. They keep the realm and `goto`.
    fn offers(&self, frame: &Frame) -> Vec<(Href, String)> {
        const SELECTORS: [&str; 5] = ["service", "authIndexType", "authIndexValue", "module", "acr_values"];
        let (path, query) = self.action.split_once('?').unwrap_or((self.action, ""));
        let (selectors, kept): (Vec<_>, Vec<_>) =
            form_urlencoded::parse(query.as_bytes()).partition(|(name, _)| SELECTORS.contains(&&**name));
        let is_offered = |name: &str| frame.look.journeys.iter().any(|(_, journey)| journey == name);
        if !self.fields.contains(&("first", "true")) || selectors.iter().any(|(_, name)| is_offered(name)) {
            return Vec::new();
        }
        let link = |(text, journey): &(Text, String)| {
            let query = form_urlencoded::Serializer::new(String::new())
                .extend_pairs(&kept)
                .append_pair("service", journey)
                .finish();
            (Href::new(&format!("{path}?{query}")), frame.say(*text))
        };
        frame.look.journeys.iter().map(link).collect()
    }

    /// Returns the buttons of identity providers, for the first step of a login that names no journey. A step with buttons
    /// of its own offers them already.
    fn providers(&self, frame: &Frame, controls: &[Control]) -> Vec<(Href, String)> {
        let (path, query) = self.action.split_once('?').unwrap_or((self.action, ""));
        let names_journey = form_urlencoded::parse(query.as_bytes())
            .any(|(name, _)| ["service", "authIndexValue", "module"].contains(&&*name));
        let has_own =
            controls.iter().any(|control| matches!(control, Control::Buttons { .. } | Control::Onward { .. }));
        if names_journey || has_own || !self.fields.contains(&("first", "true")) {
            return Vec::new();
        }

        let link = |button: &ProviderButton| {
            let query = form_urlencoded::Serializer::new(String::new())
                .extend_pairs(form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != providers::PARAMETER))
                .append_pair("service", &button.journey)
                .append_pair(providers::PARAMETER, &button.provider)
                .finish();
            (Href::new(&format!("{path}?{query}")), button.text.clone())
        };
        frame.look.providers.iter().map(link).collect()
    }

    /// Returns the page.
    pub fn page(&self, frame: &Frame) -> HttpResponse {
        let controls = control::of(frame, &self.prompt.callbacks, self.name);
        let purpose = self.client.map(|client| frame.speech.tell(Text::SignInTo, &[("client", client.into())]));
        // A title of the administrator does not hide which application wants the login. The one that journeys have by
        // default says less than ours.
        let is_own = |header: &String| !header.is_empty() && !header.eq_ignore_ascii_case("sign in");
        let (title, lead) = match self.prompt.header.clone().filter(is_own) {
            Some(header) => (header, purpose),
            None => (purpose.unwrap_or_else(|| frame.say(Text::SignIn)), None),
        };
        let asks_name =
            controls.iter().any(|control| matches!(control, Control::Line(line) if line.autocomplete == "username"));
        let has_button = controls.iter().all(|control| match control {
            Control::Buttons { beside, .. } => *beside,
            Control::Onward { .. } | Control::Unable => false,
            _ => true,
        });
        let has_beside = controls.iter().any(|control| matches!(control, Control::Buttons { beside: true, .. }));
        let wait = controls.iter().find_map(|control| match control {
            Control::Wait { seconds, .. } => Some(*seconds),
            _ => None,
        });
        let asks_password =
            controls.iter().any(|control| matches!(control, Control::Line(line) if line.kind == "password"));
        let asks_passkey = controls.iter().any(|control| matches!(control, Control::Passkey { .. }));
        let button = frame.say(match () {
            () if wait.is_some() => Text::CheckNow,
            () if asks_passkey => Text::PasskeyWithout,
            () if self.restart.is_empty() => Text::Save,
            () if asks_password => Text::SignIn,
            () => Text::GoOn,
        });
        let secret = controls.iter().any(|control| matches!(control, Control::Codes { .. } | Control::App { .. }));
        let onward = controls.iter().find_map(|control| match control {
            Control::Onward { to, fields } => Some((to.clone(), fields.is_some())),
            _ => None,
        });
        let empty = |control: &Control| match control {
            Control::Line(line) if line.value.is_empty() || !line.wrong.is_empty() => Some(line.id.clone()),
            _ => None,
        };
        let back = |to: &str| {
            let client = self.client.unwrap_or_default();
            (Href::new(to), frame.speech.tell(Text::BackTo, &[("client", client.into())]))
        };
        let page = Page {
            frame,
            title,
            lead,
            wait: wait.unwrap_or_default(),
            focus: controls.iter().find_map(empty).unwrap_or_default(),
            providers: self.providers(frame, &controls),
            controls,
            has_beside,
            has_button,
            button,
            cancel: self.cancel.map(back),
            offers: self.offers(frame),
            passkey_script: asks_passkey.then(|| passkey::address(&frame.context)),
            username: self.username.filter(|_| !asks_name),
            step: self,
        };
        let mut response = frame.send(StatusCode::OK, if secret { Cache::Never } else { Cache::ForBack }, &page);
        match onward {
            Some((to, true)) => allow_form(&mut response, &to),
            Some((to, false)) => drop(to.refresh().map(|to| response.headers_mut().insert(header::REFRESH, to))),
            None => {}
        }
        response
    }
}

/// Lets the forms of a page go to another site.
fn allow_form(response: &mut HttpResponse, to: &Href) {
    let policy = response.headers().get(header::CONTENT_SECURITY_POLICY).and_then(|policy| policy.to_str().ok());
    let wider = policy
        .zip(to.origin())
        .map(|(policy, origin)| policy.replace("form-action 'self'", &format!("form-action 'self' {origin}")));
    if let Some(wider) = wider.and_then(|policy| HeaderValue::try_from(policy).ok()) {
        response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, wider);
    }
}
