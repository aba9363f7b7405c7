//! Controls for the questions of a journey: one total match from callback to control.
//!
//! The names of the fields are those of the JSON (`IDToken1`), so a form says the same as an SDK.

use quorate_app::state::user_profile;
use quorate_authn::{
    journey::{
        callback::{Callback, Kind, Purpose},
        nodes::providers::LOCAL,
        required,
    },
    password_policy,
};
use quorate_pages::{Frame, i18n::Text, link::Href, qr};
use serde_json::Value;

/// Most options that are shown as radio buttons. More become a list to open.
const MAX_RADIOS: usize = 7;

/// Most options that become one button each, if nothing else is asked.
const MAX_BUTTONS: usize = 3;

/// A part of a form.
#[derive(Debug, PartialEq)]
pub enum Control {
    /// A line of text.
    Line(Line),
    /// A checkbox, with text above it.
    Tick {
        /// Name of the field.
        id: String,
        /// The whole sentence that is agreed to.
        label: String,
        /// Text above, such as terms.
        text: String,
        /// Whether it is ticked.
        on: bool,
    },
    /// One of several options.
    Choice {
        /// Name of the field.
        id: String,
        /// The question.
        label: String,
        /// Options with their values.
        options: Vec<Choice>,
        /// Whether they are a list to open.
        folded: bool,
    },
    /// One button for each option; each sends the form.
    Buttons {
        /// Name of the field.
        id: String,
        /// The question.
        label: String,
        /// Options; the first is the main one.
        options: Vec<Choice>,
        /// Whether the form also has its usual button.
        beside: bool,
    },
    /// A message.
    Message {
        /// Its style.
        tone: &'static str,
        /// Its text.
        text: String,
    },
    /// New recovery codes.
    Codes {
        /// Text above.
        text: String,
        /// The codes.
        codes: Vec<String>,
    },
    /// A field that people do not see.
    Hidden {
        /// Name of the field.
        id: String,
        /// Its value.
        value: String,
    },
    /// Registration of an authenticator app.
    App {
        /// The QR code.
        code: qr::Code,
        /// The secret, to be typed instead.
        secret: String,
        /// Link that opens an app on the same device.
        link: String,
    },
    /// Asks the browser for a passkey.
    Passkey {
        /// Name of the field for the answer.
        id: String,
        /// The question for the script, as JSON.
        question: String,
        /// Instruction for people.
        advice: String,
    },
    /// Waits for something that happens elsewhere.
    Wait {
        /// Text about it.
        text: String,
        /// Time until the next question, seconds.
        seconds: u64,
    },
    /// Leads to another site.
    Onward {
        /// Its address.
        to: Href,
        /// Fields of a POST.
        fields: Option<Vec<(String, String)>>,
    },
    /// Needs something that a page cannot do.
    Unable,
}

/// A line of text, or a password.
#[derive(Debug, Default, PartialEq)]
pub struct Line {
    /// Name of the field.
    pub id: String,
    /// Its label.
    pub label: String,
    /// Its value.
    pub value: String,
    /// Type of the field.
    pub kind: &'static str,
    /// Kind of value that browsers and password managers may fill in.
    pub autocomplete: &'static str,
    /// Keyboard of a phone.
    pub inputmode: &'static str,
    /// Whether it may stay empty.
    pub optional: bool,
    /// Values to choose from.
    pub suggestions: Vec<String>,
    /// Requirements that the last answer did not meet.
    pub wrong: Vec<String>,
    /// Hint above the field.
    pub hint: String,
}

/// An option.
#[derive(Debug, PartialEq)]
pub struct Choice {
    /// Its value.
    pub value: String,
    /// Its text.
    pub text: String,
    /// Whether it is the default.
    pub on: bool,
}

/// Returns the controls of a step. `name` is filled in where a user name is asked for.
pub fn of(frame: &Frame, callbacks: &[Callback], name: Option<&str>) -> Vec<Control> {
    let is_alone = callbacks.iter().filter(|callback| callback.initial().is_some()).count() == 1;
    let controls = callbacks.iter().enumerate();
    controls.flat_map(|(place, callback)| Asking { frame, callback, place, name, is_alone }.controls()).collect()
}

struct Asking<'a> {
    frame: &'a Frame,
    callback: &'a Callback,
    place: usize,
    name: Option<&'a str>,
    /// Whether the step asks nothing else.
    is_alone: bool,
}

impl Asking<'_> {
    fn id(&self, suffix: &str) -> String {
        format!("IDToken{}{suffix}", self.place + 1)
    }

    fn text(&self, name: &str) -> String {
        match self.callback.output(name) {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Null) | None => String::new(),
            Some(other) => other.to_string(),
        }
    }

    fn texts(&self, name: &str) -> Vec<String> {
        let list = self.callback.output(name).and_then(Value::as_array);
        list.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
    }

    fn initial(&self) -> String {
        match self.callback.initial() {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Null) | None => String::new(),
            Some(other) => other.to_string(),
        }
    }

    /// Returns the prompt. The texts that AM's nodes have by default are said in the reader's language.
    fn prompt(&self) -> String {
        let prompt = self.text("prompt");
        spoken(self.frame, prompt.trim().trim_end_matches(':').trim_end())
    }

    fn line(&self) -> Line {
        Line { id: self.id(""), label: self.prompt(), value: self.initial(), kind: "text", ..Line::default() }
    }

    /// Adds what the journey says about the last answer.
    fn validated(&self, line: Line) -> Control {
        let wrong = self.texts("failedPolicies").iter().map(|failed| requirement(self.frame, failed)).collect();
        Control::Line(Line { wrong, ..line })
    }

    fn controls(&self) -> Vec<Control> {
        let (frame, callback) = (self.frame, self.callback);
        let one = match callback.kind() {
            _ if callback.purpose() == Purpose::Passkey => return self.passkey().into_iter().collect(),
            Kind::Name | Kind::Password if callback.purpose().is_code() => {
                let is_digits = callback.purpose() == Purpose::OneTimeCode;
                let (autocomplete, inputmode) = if is_digits { ("one-time-code", "numeric") } else { ("off", "text") };
                Control::Line(Line { value: String::new(), autocomplete, inputmode, ..self.line() })
            }
            Kind::Name | Kind::ValidatedCreateUsername => {
                let value = self.name.map_or_else(|| self.initial(), str::to_owned);
                self.validated(Line { value, autocomplete: "username", ..self.line() })
            }
            Kind::Password => {
                let autocomplete = match callback.purpose() {
                    Purpose::NewPassword => "new-password",
                    Purpose::SecurityAnswer => "off",
                    _ => "current-password",
                };
                Control::Line(Line { kind: "password", autocomplete, ..self.line() })
            }
            Kind::ValidatedCreatePassword => {
                self.validated(Line { kind: "password", autocomplete: "new-password", ..self.line() })
            }
            Kind::TextInput => Control::Line(self.line()),
            Kind::StringAttributeInput | Kind::NumberAttributeInput => {
                let autocomplete = match self.text("name").as_str() {
                    name if name == user_profile::MAIL.name => "email",
                    name if name == user_profile::GIVEN_NAME.name => "given-name",
                    name if name == user_profile::SURNAME.name => "family-name",
                    name if name == user_profile::COMMON_NAME.name => "name",
                    name if name == user_profile::TELEPHONE_NUMBER.name => "tel",
                    _ => "",
                };
                let inputmode = if callback.kind() == Kind::NumberAttributeInput { "decimal" } else { "" };
                let optional = callback.output("required") != Some(&Value::Bool(true));
                self.validated(Line { autocomplete, inputmode, optional, ..self.line() })
            }
            Kind::BooleanAttributeInput => self.tick(self.prompt(), String::new()),
            Kind::TermsAndConditions => self.tick(frame.say(Text::AcceptTerms), self.text("terms")),
            Kind::ConsentMapping => {
                let label = frame.speech.tell(Text::ShareWith, &[("name", self.text("displayName").into())]);
                self.tick(label, self.text("message"))
            }
            Kind::Choice => self.choice(),
            Kind::Confirmation => self.confirmation(),
            Kind::TextOutput | Kind::SuspendedTextOutput => return vec![self.message()],
            Kind::HiddenValue => return self.hidden(),
            Kind::Metadata => return Vec::new(),
            Kind::PollingWait => {
                let wait = self.text("waitTime").parse::<u64>().unwrap_or_default();
                Control::Wait { text: self.text("message"), seconds: wait.div_ceil(1000).clamp(1, 3600) }
            }
            Kind::Redirect => {
                let data = callback.output("redirectData").and_then(Value::as_object);
                let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
                let fields = data.map(|data| data.iter().map(|(name, value)| (name.clone(), text(value))).collect());
                Control::Onward { to: Href::new(&self.text("redirectUrl")), fields }
            }
            Kind::KbaCreate => return self.question(),
            Kind::SelectIdP => self.providers(),
            // The server knows the answers from the request: nobody has to type them.
            Kind::Language => {
                let tag = frame.speech.language().tag.to_owned();
                return vec![
                    Control::Hidden { id: self.id("Language"), value: tag },
                    Control::Hidden { id: self.id("Country"), value: String::new() },
                ];
            }
            // Apps bind themselves to people, browsers do not.
            Kind::DeviceBinding | Kind::DeviceSigningVerifier => {
                Control::Hidden { id: self.id("clientError"), value: "Unsupported".to_owned() }
            }
            Kind::DeviceProfile => Control::Hidden { id: self.id(""), value: "{}".to_owned() },
            // Scripts of third parties do not run on pages that passwords are typed into.
            Kind::ReCaptcha | Kind::IdP => Control::Unable,
        };
        vec![one]
    }

    fn tick(&self, label: String, text: String) -> Control {
        let on = self.callback.initial() == Some(&Value::Bool(true));
        Control::Tick { id: self.id(""), label, text, on }
    }

    fn options(&self, name: &str) -> Vec<Choice> {
        let chosen = self.initial();
        let option = |(at, text): (usize, String)| {
            let value = at.to_string();
            Choice { on: value == chosen, value, text: spoken(self.frame, &text) }
        };
        self.texts(name).into_iter().enumerate().map(option).collect()
    }

    fn choice(&self) -> Control {
        let (id, label, options) = (self.id(""), self.prompt(), self.options("choices"));
        if self.is_alone && options.len() <= MAX_BUTTONS {
            return Control::Buttons { id, label, options, beside: false };
        }
        let folded = options.len() > MAX_RADIOS;
        Control::Choice { id, label, options, folded }
    }

    fn confirmation(&self) -> Control {
        let mut options = self.options("options");
        // A default that is no option means that the form goes on without one of these buttons.
        let beside = options.iter().all(|option| !option.on);
        // The Enter key presses the first button.
        options.sort_by_key(|option| !option.on);
        Control::Buttons { id: self.id(""), label: self.prompt(), options, beside }
    }

    fn message(&self) -> Control {
        let text = spoken(self.frame, &self.text("message"));
        if self.callback.purpose() == Purpose::NewRecoveryCodes {
            let codes = text.lines().skip(1).map(str::to_owned).collect();
            return Control::Codes { text: self.frame.say(Text::KeepCodes), codes };
        }
        match self.text("messageType").as_str() {
            // Scripts of nodes are for AM's own pages.
            "4" => Control::Unable,
            "2" => Control::Message { tone: "no", text },
            "1" => Control::Message { tone: "warn", text },
            _ => Control::Message { tone: "", text },
        }
    }

    fn hidden(&self) -> Vec<Control> {
        let hidden = Control::Hidden { id: self.id(""), value: self.initial() };
        let link = self.text("value");
        let Some(code) = Some(&link).filter(|link| link.starts_with("otpauth://")).and_then(|link| qr::code(link))
        else {
            return vec![hidden];
        };
        let secret = link.split(['?', '&']).find_map(|part| part.strip_prefix("secret=")).unwrap_or_default();
        // In groups, because people have to type it.
        let groups: Vec<String> =
            secret.as_bytes().chunks(4).map(|part| String::from_utf8_lossy(part).into()).collect();
        vec![Control::App { code, secret: groups.join(" "), link }, hidden]
    }

    /// Shows the question for a passkey where its answer belongs; its other callbacks are for other clients.
    fn passkey(&self) -> Option<Control> {
        let question = self.callback.passkey()?;
        let is_new = question.get("_action").is_some_and(|action| action == "webauthn_registration");
        let advice = self.frame.say(if is_new { Text::PasskeyCreate } else { Text::PasskeyUse });
        Some(Control::Passkey { id: self.id(""), question: Value::Object(question.clone()).to_string(), advice })
    }

    /// Asks for a security question and its answer.
    fn question(&self) -> Vec<Control> {
        let questions = self.texts("predefinedQuestions");
        let own = self.callback.output("allowUserDefinedQuestions") != Some(&Value::Bool(false));
        let answer = Line {
            id: self.id("answer"),
            label: self.frame.say(Text::SecurityAnswer),
            kind: "text",
            autocomplete: "off",
            ..Line::default()
        };
        let label = self.frame.say(Text::SecurityQuestion);
        let question = match own {
            true => Control::Line(Line {
                id: self.id("question"),
                label,
                value: self.initial(),
                kind: "text",
                autocomplete: "off",
                suggestions: questions,
                ..Line::default()
            }),
            false => {
                let chosen = self.initial();
                let option = |text: String| Choice { on: text == chosen, value: text.clone(), text };
                let options = questions.into_iter().map(option).collect();
                Control::Choice { id: self.id("question"), label, options, folded: true }
            }
        };
        vec![question, Control::Line(answer)]
    }

    fn providers(&self) -> Control {
        let providers = self.callback.output("providers").and_then(Value::as_array);
        let option = |provider: &Value| {
            let value = provider.get("provider").and_then(Value::as_str)?;
            let shown = provider.pointer("/uiConfig/buttonDisplayName").and_then(Value::as_str);
            let text = match value {
                // The form's own button sends the rest of the page.
                LOCAL if !self.is_alone => return None,
                LOCAL => self.frame.say(Text::OwnAccount),
                value => shown.filter(|shown| !shown.is_empty()).unwrap_or(value).to_owned(),
            };
            Some(Choice { value: value.to_owned(), text, on: false })
        };
        let options = providers.into_iter().flatten().filter_map(option).collect();
        Control::Buttons { id: self.id(""), label: self.frame.say(Text::SignInWith), options, beside: !self.is_alone }
    }
}

/// Says a text that nodes have by default in the reader's language. Texts of administrators stay as they are.
fn spoken(frame: &Frame, text: &str) -> String {
    let known = match text {
        "User Name" | "Username" => Text::UserName,
        "Password" => Text::Password,
        "One Time Password" | "Enter verification code" => Text::OneTimeCode,
        "Enter Recovery Code" => Text::RecoveryCode,
        "Use Recovery Code" => Text::UseRecoveryCode,
        "Choose how to sign in" => Text::ChooseService,
        required::CHOOSE_FACTOR => Text::ChooseFactor,
        required::CHOOSE_ENROLMENT => Text::ChooseEnrolment,
        required::AUTHENTICATOR_APP => Text::AuthenticatorApp,
        required::PASSKEY => Text::Passkey,
        required::password::TEMPORARY => Text::TemporaryPassword,
        required::password::MISMATCH => Text::PasswordMismatch,
        password_policy::TOO_COMMON => Text::CommonPassword,
        "Add the account to your authenticator app, then go on" => Text::ScanCode,
        "Email Address" => Text::Mail,
        "First Name" => Text::FirstName,
        "Last Name" => Text::LastName,
        "Telephone Number" => Text::PhoneNumber,
        "New Password" => Text::NewPassword,
        "Confirm Password" => Text::RepeatPassword,
        "Submit" | "Next" => Text::GoOn,
        "Yes" => Text::Yes,
        "No" => Text::No,
        "Exit" => Text::Cancel,
        _ => return text.to_owned(),
    };
    frame.say(known)
}

/// Says a requirement that an answer did not meet, which nodes send as JSON text.
fn requirement(frame: &Frame, failed: &str) -> String {
    let failed: Value = serde_json::from_str(failed).unwrap_or_default();
    let number = |name: &str| failed.pointer(&format!("/params/{name}")).and_then(Value::as_u64).unwrap_or_default();
    match failed.get("policyRequirement").and_then(Value::as_str) {
        Some("REQUIRED") => frame.say(Text::Required),
        Some("MIN_LENGTH") => frame.speech.tell(Text::TooShort, &[("length", number("minLength").into())]),
        Some("MAX_LENGTH") => frame.speech.tell(Text::TooLong, &[("length", number("maxLength").into())]),
        Some("DICTIONARY") => frame.say(Text::CommonPassword),
        Some("UNIQUE") => frame.say(Text::Taken),
        _ => frame.say(Text::NotAccepted),
    }
}
