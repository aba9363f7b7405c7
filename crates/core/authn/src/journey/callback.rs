//! Callbacks: questions to the caller, and the answers.
//!
//! | rule                                                            | implemented in                   |
//! |-----------------------------------------------------------------|----------------------------------|
//! | names and order of outputs and inputs, for each type            | the constructors of [`Callback`] |
//! | `IDToken<n>`, numbered across all callbacks of a step           | [`render`]                       |
//! | `_id` if the step comes from a page node                        | [`render`]                       |
//! | the caller returns the whole step; only `input[].value` is read | [`parse_responses`]              |
//!
//! A callback is rendered once and not stored. The journey's state keeps [`SentCallback`] instead: its type and the formats of
//! its inputs. Answers are validated against that.

use super::failure::Failure;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Longest value of one input, bytes. AM's format of a passkey's attestation takes up to five bytes for each of its own.
pub const MAX_ANSWER_BYTES: usize = 48 << 10;

/// Largest number of callbacks in one step.
pub const MAX_CALLBACKS: usize = 64;

/// Value of [`Callback::exit_option`] if the user has not selected its option.
const NOT_TAKEN: u32 = 100;

/// Format of an input's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Form {
    /// Any string.
    Text,
    /// `true` or `false`, as boolean or string.
    Flag,
    /// A number, also as string.
    Number,
    /// Index of one of this many choices, as number or string.
    Choice(u32),
}

/// Input of a callback.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Input {
    /// Part of the name that follows `IDToken<n>`.
    suffix: String,
    /// Value if the caller sends none.
    initial: Value,
    /// Allowed format.
    form: Form,
}

/// Type of a callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each is a type of AM, without the ending `Callback`")]
pub enum Kind {
    Name,
    Password,
    Choice,
    Confirmation,
    TextInput,
    TextOutput,
    SuspendedTextOutput,
    HiddenValue,
    PollingWait,
    Redirect,
    Metadata,
    Language,
    ValidatedCreateUsername,
    ValidatedCreatePassword,
    StringAttributeInput,
    NumberAttributeInput,
    BooleanAttributeInput,
    KbaCreate,
    TermsAndConditions,
    SelectIdP,
    IdP,
    DeviceProfile,
    DeviceBinding,
    DeviceSigningVerifier,
    ConsentMapping,
    ReCaptcha,
}

impl Kind {
    /// Returns the name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Name => "NameCallback",
            Self::Password => "PasswordCallback",
            Self::Choice => "ChoiceCallback",
            Self::Confirmation => "ConfirmationCallback",
            Self::TextInput => "TextInputCallback",
            Self::TextOutput => "TextOutputCallback",
            Self::SuspendedTextOutput => "SuspendedTextOutputCallback",
            Self::HiddenValue => "HiddenValueCallback",
            Self::PollingWait => "PollingWaitCallback",
            Self::Redirect => "RedirectCallback",
            Self::Metadata => "MetadataCallback",
            Self::Language => "LanguageCallback",
            Self::ValidatedCreateUsername => "ValidatedCreateUsernameCallback",
            Self::ValidatedCreatePassword => "ValidatedCreatePasswordCallback",
            Self::StringAttributeInput => "StringAttributeInputCallback",
            Self::NumberAttributeInput => "NumberAttributeInputCallback",
            Self::BooleanAttributeInput => "BooleanAttributeInputCallback",
            Self::KbaCreate => "KbaCreateCallback",
            Self::TermsAndConditions => "TermsAndConditionsCallback",
            Self::SelectIdP => "SelectIdPCallback",
            Self::IdP => "IdPCallback",
            Self::DeviceProfile => "DeviceProfileCallback",
            Self::DeviceBinding => "DeviceBindingCallback",
            Self::DeviceSigningVerifier => "DeviceSigningVerifierCallback",
            Self::ConsentMapping => "ConsentMappingCallback",
            Self::ReCaptcha => "ReCaptchaCallback",
        }
    }
}

/// Purpose of a callback, for the server's own pages. Other clients do not get it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Purpose {
    /// Has no purpose beyond its type.
    #[default]
    Plain,
    /// Asks for a one-time password.
    OneTimeCode,
    /// Asks for a recovery code.
    RecoveryCode,
    /// Shows new recovery codes: a text, then one code a line.
    NewRecoveryCodes,
    /// Belongs to the question for a passkey. Only the callback for the answer is shown, see [`Callback::passkey`].
    Passkey,
    /// Asks for a new password.
    NewPassword,
    /// Asks for the answer to a security question.
    SecurityAnswer,
}

impl Purpose {
    /// Whether the answer is a code of a device or list.
    pub const fn is_code(self) -> bool {
        matches!(self, Self::OneTimeCode | Self::RecoveryCode)
    }
}

/// Callback to be rendered.
#[derive(Clone, Debug, PartialEq)]
pub struct Callback {
    kind: Kind,
    output: Vec<(&'static str, Value)>,
    input: Vec<Input>,
    purpose: Purpose,
    passkey: Option<Map<String, Value>>,
    script: Map<String, Value>,
}

/// Data about a callback that was sent, kept to validate the answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SentCallback {
    kind: String,
    input: Vec<Input>,
    /// Members that the script that made the callback reads again with the answer; empty for other nodes.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    script: Map<String, Value>,
}

/// Answer to one callback: a value for each of its inputs.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CallbackResponse {
    values: Vec<Value>,
    script: Map<String, Value>,
}

/// Credential that can also be sent in a request header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Credential {
    /// `NameCallback`
    Username,
    /// `PasswordCallback`
    Password,
}

/// `messageType` of text callbacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    /// Information.
    Information = 0,
    /// Warning.
    Warning = 1,
    /// Error.
    Error = 2,
    /// Script for the browser.
    Script = 4,
}

/// Type of an attribute input callback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttributeType {
    /// `StringAttributeInputCallback`.
    Text,
    /// `NumberAttributeInputCallback`.
    Number,
    /// `BooleanAttributeInputCallback`.
    Flag,
}

/// Common part of the callbacks that validate their input.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Validation {
    /// Policies, for display by clients.
    pub policies: Map<String, Value>,
    /// Requirements that the last answer did not meet, each as JSON document.
    pub failed: Vec<String>,
    /// Whether the answer is validated only, and the journey does not continue.
    pub only: bool,
}

/// Texts that a phone shows when it asks for a fingerprint or a PIN.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PhonePrompt {
    /// First line.
    pub title: String,
    /// Second line.
    pub subtitle: String,
    /// Explanation.
    pub description: String,
    /// Time for the answer, seconds.
    pub timeout: u64,
}

impl PhonePrompt {
    fn output(&self) -> Vec<(&'static str, Value)> {
        vec![
            ("title", self.title.as_str().into()),
            ("subtitle", self.subtitle.as_str().into()),
            ("description", self.description.as_str().into()),
            ("timeout", self.timeout.into()),
        ]
    }
}

fn input(suffix: &str, initial: impl Into<Value>, form: Form) -> Input {
    Input { suffix: suffix.to_owned(), initial: initial.into(), form }
}

fn count(choices: usize) -> u32 {
    u32::try_from(choices).unwrap_or(u32::MAX)
}

impl Callback {
    fn new(kind: Kind, output: Vec<(&'static str, Value)>, input: Vec<Input>) -> Self {
        Self { kind, output, input, purpose: Purpose::Plain, passkey: None, script: Map::new() }
    }

    /// Asks for a user name.
    pub fn name(prompt: &str, default: &str) -> Self {
        Self::new(Kind::Name, vec![("prompt", prompt.into())], vec![input("", default, Form::Text)])
    }

    /// Asks for a password.
    pub fn password(prompt: &str) -> Self {
        Self::new(Kind::Password, vec![("prompt", prompt.into())], vec![input("", "", Form::Text)])
    }

    /// Asks for one of several choices.
    pub fn choice(prompt: &str, choices: &[String], default: usize) -> Self {
        let output = vec![("prompt", prompt.into()), ("choices", json!(choices)), ("defaultChoice", default.into())];
        Self::new(Kind::Choice, output, vec![input("", default, Form::Choice(count(choices.len())))])
    }

    /// Asks for confirmation, with custom options.
    pub fn confirmation(prompt: &str, options: &[String], default: usize) -> Self {
        let output = vec![
            ("prompt", prompt.into()),
            ("messageType", 0.into()),
            ("options", json!(options)),
            ("optionType", (-1).into()),
            ("defaultOption", default.into()),
        ];
        Self::new(Kind::Confirmation, output, vec![input("", default, Form::Choice(count(options.len())))])
    }

    /// Offers to leave a waiting page. The value is 100 as long as the user has not selected the option.
    pub fn exit_option(option: &str) -> Self {
        let mut callback = Self::confirmation("", &[option.to_owned()], 0);
        callback.input = vec![input("", NOT_TAKEN, Form::Choice(NOT_TAKEN + 1))];
        callback
    }

    /// Asks for a text.
    pub fn text_input(prompt: &str, default: &str) -> Self {
        let output = vec![("prompt", prompt.into()), ("defaultText", default.into())];
        Self::new(Kind::TextInput, output, vec![input("", default, Form::Text)])
    }

    /// Shows a message.
    pub fn text_output(kind: Message, message: &str) -> Self {
        Self::new(Kind::TextOutput, Self::text(kind, message), Vec::new())
    }

    /// Shows a message that the journey continues elsewhere.
    pub fn suspended_text_output(kind: Message, message: &str) -> Self {
        Self::new(Kind::SuspendedTextOutput, Self::text(kind, message), Vec::new())
    }

    fn text(kind: Message, message: &str) -> Vec<(&'static str, Value)> {
        // As in AM's documentation, `messageType` is a string here, but a number in `ConfirmationCallback`.
        vec![("message", message.into()), ("messageType", (kind as u8).to_string().into())]
    }

    /// Contains a value that is not shown to the user.
    pub fn hidden_value(id: &str, value: &str) -> Self {
        let output = vec![("value", value.into()), ("id", id.into())];
        Self::new(Kind::HiddenValue, output, vec![input("", id, Form::Text)])
    }

    /// Asks the client to send the next request after `wait` milliseconds.
    pub fn polling_wait(wait: u64, message: &str) -> Self {
        let output = vec![("waitTime", wait.to_string().into()), ("message", message.into())];
        Self::new(Kind::PollingWait, output, Vec::new())
    }

    /// Redirects the browser; `data` contains the form fields of a POST.
    pub fn redirect(url: &str, data: Option<Map<String, Value>>, tracking_cookie: bool) -> Self {
        let method = if data.is_some() { "POST" } else { "GET" };
        let mut output = vec![
            ("redirectUrl", url.into()),
            ("redirectMethod", method.into()),
            ("trackingCookie", tracking_cookie.into()),
        ];
        output.extend(data.map(|data| ("redirectData", Value::Object(data))));
        Self::new(Kind::Redirect, output, Vec::new())
    }

    /// Contains data for the client application, not for the user.
    pub fn metadata(data: Map<String, Value>) -> Self {
        Self::new(Kind::Metadata, vec![("data", Value::Object(data))], Vec::new())
    }

    /// Asks for a language.
    pub fn language(language: &str, country: &str) -> Self {
        let inputs = vec![input("Language", language, Form::Text), input("Country", country, Form::Text)];
        Self::new(Kind::Language, Vec::new(), inputs)
    }

    /// Asks for a user name, which may have to meet policies.
    pub fn validated_username(prompt: &str, default: &str, validation: Validation) -> Self {
        let mut output = Self::validation(&validation);
        output.push(("prompt", prompt.into()));
        Self::new(Kind::ValidatedCreateUsername, output, Self::validated(default.into(), Form::Text, &validation))
    }

    /// Asks for a password, which may have to meet policies.
    pub fn validated_password(prompt: &str, echo: bool, validation: Validation) -> Self {
        let mut output = vec![("echoOn", echo.into())];
        output.extend(Self::validation(&validation));
        output.push(("prompt", prompt.into()));
        Self::new(Kind::ValidatedCreatePassword, output, Self::validated("".into(), Form::Text, &validation))
    }

    /// Asks for an attribute of the user.
    pub fn attribute(
        of: AttributeType,
        name: &str,
        prompt: &str,
        required: bool,
        value: Value,
        validation: Validation,
    ) -> Self {
        let (kind, form) = match of {
            AttributeType::Text => (Kind::StringAttributeInput, Form::Text),
            AttributeType::Number => (Kind::NumberAttributeInput, Form::Number),
            AttributeType::Flag => (Kind::BooleanAttributeInput, Form::Flag),
        };
        let mut output = vec![("name", name.into()), ("prompt", prompt.into()), ("required", required.into())];
        output.extend(Self::validation(&validation));
        output.push(("value", value.clone()));
        Self::new(kind, output, Self::validated(value, form, &validation))
    }

    fn validation(validation: &Validation) -> Vec<(&'static str, Value)> {
        vec![
            ("policies", Value::Object(validation.policies.clone())),
            ("failedPolicies", json!(validation.failed)),
            ("validateOnly", validation.only.into()),
        ]
    }

    fn validated(initial: Value, form: Form, validation: &Validation) -> Vec<Input> {
        vec![input("", initial, form), input("validateOnly", validation.only, Form::Flag)]
    }

    /// Asks for a security question and its answer.
    pub fn kba_create(prompt: &str, questions: &[String], own: bool) -> Self {
        let output = vec![
            ("prompt", prompt.into()),
            ("predefinedQuestions", json!(questions)),
            ("allowUserDefinedQuestions", own.into()),
        ];
        let inputs = vec![input("question", "", Form::Text), input("answer", "", Form::Text)];
        Self::new(Kind::KbaCreate, output, inputs)
    }

    /// Asks the user to accept terms and conditions.
    pub fn terms(version: &str, terms: &str, created: &str) -> Self {
        let output = vec![("version", version.into()), ("terms", terms.into()), ("createDate", created.into())];
        Self::new(Kind::TermsAndConditions, output, vec![input("", false, Form::Flag)])
    }

    /// Asks for the choice of an identity provider.
    pub fn select_idp(providers: Value) -> Self {
        let output = vec![("providers", providers), ("value", "".into())];
        Self::new(Kind::SelectIdP, output, vec![input("", "", Form::Text)])
    }

    /// Asks for a token of an identity provider. `outputs` are in the order of AM's documentation.
    pub fn idp(outputs: [Value; 9]) -> Self {
        let names = [
            "provider",
            "clientId",
            "redirectUri",
            "scopes",
            "nonce",
            "acrValues",
            "request",
            "requestUri",
            "acceptsJSON",
        ];
        let inputs = vec![input("token", "", Form::Text), input("token_type", "", Form::Text)];
        Self::new(Kind::IdP, names.into_iter().zip(outputs).collect(), inputs)
    }

    /// Asks for data about the device, as JSON text.
    pub fn device_profile(metadata: bool, location: bool, message: &str) -> Self {
        let output = vec![("metadata", metadata.into()), ("location", location.into()), ("message", message.into())];
        Self::new(Kind::DeviceProfile, output, vec![input("", "", Form::Text)])
    }

    /// Asks an app to make a key for a user, given by universal id and name, and to sign `challenge` with it.
    pub fn device_binding(user: (&str, &str), by: &str, challenge: &str, prompt: &PhonePrompt) -> Self {
        let mut output = vec![
            ("userId", user.0.into()),
            ("username", user.1.into()),
            ("authenticationType", by.into()),
            ("challenge", challenge.into()),
        ];
        output.extend(prompt.output());
        output.push(("attestation", false.into()));
        let inputs = ["jws", "deviceName", "deviceId", "clientError"].map(|name| input(name, "", Form::Text));
        Self::new(Kind::DeviceBinding, output, inputs.into())
    }

    /// Asks an app to sign `challenge` with the key that it has made for a user. Without a user, the app chooses one.
    pub fn device_signing_verifier(user: Option<&str>, challenge: &str, prompt: &PhonePrompt) -> Self {
        let mut output = vec![("userId", user.into()), ("challenge", challenge.into())];
        output.extend(prompt.output());
        let inputs = ["jws", "clientError"].map(|name| input(name, "", Form::Text));
        Self::new(Kind::DeviceSigningVerifier, output, inputs.into())
    }

    /// Asks for consent to share data. `outputs` are in the order of AM's documentation.
    pub fn consent_mapping(outputs: [Value; 8]) -> Self {
        let names = ["name", "displayName", "icon", "accessLevel", "titles", "message", "isRequired", "fields"];
        Self::new(Kind::ConsentMapping, names.into_iter().zip(outputs).collect(), vec![input("", false, Form::Flag)])
    }

    /// Asks for the response to a captcha, which a script shows in an element with a class.
    pub fn captcha(site_key: &str, (script, class): (&str, &str), is_version_3: bool, waits: bool) -> Self {
        let output = vec![
            ("recaptchaSiteKey", site_key.into()),
            ("captchaApiUri", script.into()),
            ("captchaDivClass", class.into()),
            ("reCaptchaV3", is_version_3.into()),
            ("disableSubmission", waits.into()),
        ];
        Self::new(Kind::ReCaptcha, output, vec![input("", "", Form::Text)])
    }

    /// Returns the kind of credential that the callback asks for, if any.
    pub fn credential(&self) -> Option<Credential> {
        match self.kind {
            Kind::Name => Some(Credential::Username),
            Kind::Password => Some(Credential::Password),
            _ => None,
        }
    }

    /// Tells what the callback is for, where its type does not.
    #[must_use]
    pub fn with_purpose(self, purpose: Purpose) -> Self {
        Self { purpose, ..self }
    }

    /// Makes it the callback for the answer of a passkey, with the question for the server's own pages.
    #[must_use]
    pub fn with_passkey(self, question: Map<String, Value>) -> Self {
        Self { purpose: Purpose::Passkey, passkey: Some(question), ..self }
    }

    /// Keeps what a script has said about its callback, to hand it back with the answer.
    #[must_use]
    pub fn with_script_data(self, script: Map<String, Value>) -> Self {
        Self { script, ..self }
    }

    /// Sets the values that inputs have at first. Values in a wrong format are ignored, and passwords are never sent.
    #[must_use]
    pub fn prefilled(mut self, values: &[Value]) -> Self {
        if !matches!(self.kind, Kind::Password | Kind::ValidatedCreatePassword) {
            for (input, value) in self.input.iter_mut().zip(values) {
                input.initial = input.form.take(value).unwrap_or_else(|| std::mem::take(&mut input.initial));
            }
        }
        self
    }

    /// Returns the type.
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns the purpose.
    pub const fn purpose(&self) -> Purpose {
        self.purpose
    }

    /// Returns the question for a passkey.
    pub const fn passkey(&self) -> Option<&Map<String, Value>> {
        self.passkey.as_ref()
    }

    /// Returns the output with this name.
    pub fn output(&self, name: &str) -> Option<&Value> {
        self.output.iter().find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    /// Returns the value that the first input has if the user changes nothing.
    pub fn initial(&self) -> Option<&Value> {
        self.input.first().map(|input| &input.initial)
    }

    /// Returns the data to keep for validating the answer.
    pub fn asked(&self) -> SentCallback {
        SentCallback { kind: self.kind.name().to_owned(), input: self.input.clone(), script: self.script.clone() }
    }
}

/// Renders the member `callbacks` of a step.
pub fn render(callbacks: &[Callback], from_page: bool) -> Value {
    let one = |(place, callback): (usize, &Callback)| {
        let mut shown = Map::new();
        shown.insert("type".into(), callback.kind.name().into());
        let pair = |name: &str, value: &Value| json!({ "name": name, "value": value });
        let output: Vec<Value> = callback.output.iter().map(|(name, value)| pair(name, value)).collect();
        shown.insert("output".into(), output.into());
        if !callback.input.is_empty() {
            let named = |input: &Input| pair(&format!("IDToken{}{}", place + 1, input.suffix), &input.initial);
            shown.insert("input".into(), callback.input.iter().map(named).collect::<Vec<_>>().into());
        }
        if from_page {
            shown.insert("_id".into(), place.into());
        }
        Value::Object(shown)
    };
    callbacks.iter().enumerate().map(one).collect::<Vec<_>>().into()
}

/// Returns the member `callbacks` that an SDK would send for an HTML form whose fields have the names of the inputs.
/// `field` returns the value of a field. A browser sends no field for an empty checkbox.
pub fn filled<'f>(asked: &[SentCallback], field: impl Fn(&str) -> Option<&'f str>) -> Value {
    let one = |(place, asked): (usize, &SentCallback)| {
        let value = |input: &Input| {
            let name = format!("IDToken{}{}", place + 1, input.suffix);
            let value = match (field(&name), input.form) {
                (Some("on"), Form::Flag) => true.into(),
                (None, Form::Flag) => false.into(),
                (sent, _) => sent.map_or(Value::Null, Value::from),
            };
            json!({ "name": name, "value": value })
        };
        json!({ "type": asked.kind, "input": asked.input.iter().map(value).collect::<Vec<_>>() })
    };
    asked.iter().enumerate().map(one).collect::<Vec<_>>().into()
}

impl SentCallback {
    /// Returns the name of the type.
    pub fn kind(&self) -> &str {
        &self.kind
    }

    /// Whether the browser was redirected. It returns without callbacks.
    pub fn is_redirect(&self) -> bool {
        self.kind == Kind::Redirect.name()
    }
}

impl CallbackResponse {
    /// Creates the answer to a callback: a value for each input.
    pub fn to(asked: &SentCallback, values: Vec<Value>) -> Self {
        Self { values, script: asked.script.clone() }
    }

    /// Returns what the script that made the callback has said about it.
    pub const fn script(&self) -> &Map<String, Value> {
        &self.script
    }

    /// Returns the string in the first input.
    pub fn text(&self) -> &str {
        self.values.first().and_then(Value::as_str).unwrap_or_default()
    }

    /// Returns the choice in the first input.
    pub fn choice(&self) -> usize {
        self.values.first().and_then(Value::as_u64).and_then(|choice| usize::try_from(choice).ok()).unwrap_or_default()
    }

    /// Returns the boolean in input `n`.
    pub fn flag(&self, n: usize) -> bool {
        self.values.get(n).and_then(Value::as_bool).unwrap_or_default()
    }

    /// Returns the values of all inputs.
    pub fn values(&self) -> &[Value] {
        &self.values
    }
}

/// Validates the member `callbacks` of a request against `asked`, and returns the answers.
///
/// # Errors
/// 400 unless the callbacks match those that were sent (number, order, types) and every value has the right format.
pub fn parse_responses(asked: &[SentCallback], callbacks: Option<&Value>) -> Result<Vec<CallbackResponse>, Failure> {
    let sent = callbacks.and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    if sent.len() != asked.len() {
        return Err(Failure::bad_request("Incorrect number of callbacks found in JSON response"));
    }
    asked.iter().zip(sent).map(|(asked, sent)| answer(asked, sent)).collect()
}

fn answer(asked: &SentCallback, sent: &Value) -> Result<CallbackResponse, Failure> {
    if sent.get("type").and_then(Value::as_str) != Some(asked.kind.as_str()) {
        return Err(Failure::bad_request("Required callback not found in JSON response"));
    }
    let inputs = sent.get("input").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    let value = |(n, input): (usize, &Input)| {
        let given = inputs.get(n).and_then(|given| given.get("value")).filter(|value| !value.is_null());
        let taken = match given {
            None => Some(input.initial.clone()),
            Some(given) => input.form.take(given),
        };
        taken.ok_or_else(|| Failure::bad_request(format!("Invalid value for {} in JSON response", asked.kind)))
    };
    asked
        .input
        .iter()
        .enumerate()
        .map(value)
        .collect::<Result<_, _>>()
        .map(|values| CallbackResponse::to(asked, values))
}

impl Form {
    /// Converts a value to its standard form; `None` if the format is wrong.
    fn take(self, given: &Value) -> Option<Value> {
        match (self, given) {
            (Self::Text, Value::String(text)) => (text.len() <= MAX_ANSWER_BYTES).then(|| given.clone()),
            (Self::Flag, Value::Bool(_)) | (Self::Number, Value::Number(_)) => Some(given.clone()),
            (Self::Flag, Value::String(text)) => match text.as_str() {
                "true" => Some(true.into()),
                "false" | "" => Some(false.into()),
                _ => None,
            },
            (Self::Number, Value::String(text)) => match text.trim() {
                "" => Some(Value::Null),
                text => text.parse::<serde_json::Number>().ok().map(Value::Number),
            },
            (Self::Choice(of), Value::Number(_) | Value::String(_)) => {
                let chosen = match given {
                    Value::String(text) => text.trim().parse().ok(),
                    number => number.as_u64(),
                };
                chosen.filter(|chosen| *chosen < u64::from(of)).map(Value::from)
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests;
