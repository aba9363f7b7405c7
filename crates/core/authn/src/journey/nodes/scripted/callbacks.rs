//! Callbacks of scripts: each becomes the one that other nodes send, so clients, pages and checks treat them alike.
//!
//! | a script's callback                                                 | what happens                                        |
//! |---------------------------------------------------------------------|-----------------------------------------------------|
//! | has members of other types                                          | they are converted to text, as Java would have done |
//! | has a long text                                                     | clients get it; the script does not read it again   |
//! | is of a type that needs more than the request body (`HttpCallback`) | the node fails                                      |

use crate::journey::{
    callback::{AttributeType, Callback, Message, Validation},
    node_error::NodeError,
};
use serde_json::{Map, Value, json};

/// Longest member that is kept until the answer arrives, bytes of JSON. The client stores it.
const MAX_KEPT_BYTES: usize = 1024;

/// Members of a callback, by name.
struct Members(Map<String, Value>);

fn as_text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

impl Members {
    fn value(&self, name: &str) -> Value {
        self.0.get(name).cloned().unwrap_or_default()
    }

    fn text(&self, name: &str) -> String {
        self.0.get(name).map(as_text).unwrap_or_default()
    }

    fn flag(&self, name: &str) -> bool {
        matches!(self.0.get(name), Some(Value::Bool(true))) || self.text(name) == "true"
    }

    fn number(&self, name: &str) -> u64 {
        match self.0.get(name) {
            Some(Value::Number(number)) => number.as_u64().unwrap_or_default(),
            _ => self.text(name).trim().parse().unwrap_or_default(),
        }
    }

    fn place(&self, name: &str) -> usize {
        usize::try_from(self.number(name)).unwrap_or_default()
    }

    fn texts(&self, name: &str) -> Vec<String> {
        self.0.get(name).and_then(Value::as_array).into_iter().flatten().map(as_text).collect()
    }

    fn object(&self, name: &str) -> Map<String, Value> {
        self.0.get(name).and_then(Value::as_object).cloned().unwrap_or_default()
    }

    fn message(&self) -> Message {
        match self.number("messageType") {
            0 => Message::Information,
            1 => Message::Warning,
            2 => Message::Error,
            _ => Message::Script,
        }
    }

    fn validation(&self) -> Validation {
        Validation {
            policies: self.object("policies"),
            failed: self.texts("failedPolicies"),
            only: self.flag("validateOnly"),
        }
    }

    fn attribute(&self, of: AttributeType) -> Callback {
        let (name, prompt) = (self.text("name"), self.text("prompt"));
        Callback::attribute(of, &name, &prompt, self.flag("required"), self.value("value"), self.validation())
    }

    fn callback(&self, name: &str) -> Option<Callback> {
        let text = |name: &str| self.text(name);
        Some(match name {
            "NameCallback" => Callback::name(&text("prompt"), &text("defaultName")),
            "PasswordCallback" => Callback::password(&text("prompt")),
            "ChoiceCallback" => Callback::choice(&text("prompt"), &self.texts("choices"), self.place("defaultChoice")),
            "ConfirmationCallback" => {
                Callback::confirmation(&text("prompt"), &self.texts("options"), self.place("defaultOption"))
            }
            "TextInputCallback" => Callback::text_input(&text("prompt"), &text("defaultText")),
            "TextOutputCallback" => Callback::text_output(self.message(), &text("message")),
            "ScriptTextOutputCallback" => Callback::text_output(Message::Script, &text("message")),
            "SuspendedTextOutputCallback" => Callback::suspended_text_output(self.message(), &text("message")),
            "HiddenValueCallback" => Callback::hidden_value(&text("id"), &text("value")),
            "PollingWaitCallback" => Callback::polling_wait(self.number("waitTime"), &text("message")),
            "RedirectCallback" => {
                let data = (text("method").eq_ignore_ascii_case("POST")).then(|| self.object("redirectData"));
                Callback::redirect(&text("redirectUrl"), data, self.flag("trackingCookie"))
            }
            "MetadataCallback" => Callback::metadata(self.object("outputValue")),
            "LanguageCallback" => Callback::language(&text("language"), &text("country")),
            "ValidatedUsernameCallback" => Callback::validated_username(&text("prompt"), "", self.validation()),
            "ValidatedPasswordCallback" => {
                Callback::validated_password(&text("prompt"), self.flag("echoOn"), self.validation())
            }
            "StringAttributeInputCallback" => self.attribute(AttributeType::Text),
            "NumberAttributeInputCallback" => self.attribute(AttributeType::Number),
            "BooleanAttributeInputCallback" => self.attribute(AttributeType::Flag),
            "KbaCreateCallback" => {
                let questions = self.texts("predefinedQuestions");
                Callback::kba_create(&text("prompt"), &questions, self.flag("allowUserDefinedQuestions"))
            }
            "TermsAndConditionsCallback" => Callback::terms(&text("version"), &text("terms"), &text("createDate")),
            "SelectIdPCallback" => Callback::select_idp(self.value("providers")),
            "IdPCallback" => Callback::idp([
                self.value("provider"),
                self.value("clientId"),
                self.value("redirectUri"),
                self.value("scope"),
                self.value("nonce"),
                self.value("acrValues"),
                self.value("request"),
                self.value("requestUri"),
                true.into(),
            ]),
            "DeviceProfileCallback" => {
                Callback::device_profile(self.flag("metadata"), self.flag("location"), &text("message"))
            }
            "ConsentMappingCallback" => Callback::consent_mapping([
                self.value("name"),
                self.value("displayName"),
                self.value("icon"),
                self.value("accessLevel"),
                self.value("titles"),
                self.value("message"),
                self.flag("isRequired").into(),
                self.0.get("fields").cloned().unwrap_or_else(|| json!([])),
            ]),
            _ => return None,
        })
    }
}

/// Makes the callback that a script describes: `{"callback": "NameCallback", "prompt": …, "answers": […]}`.
///
/// # Errors
/// If there is no such callback.
pub fn of_script(mut described: Map<String, Value>) -> Result<Callback, NodeError> {
    let name = described.get("callback").map(as_text).unwrap_or_default();
    let prefilled = described.remove("answers");
    let members = Members(described);
    let callback = members.callback(&name);
    let callback = callback.ok_or_else(|| NodeError::of(format!("scripts cannot send a {name} here")))?;
    let kept = members.0.into_iter().filter(|(_, value)| value.to_string().len() <= MAX_KEPT_BYTES).collect();
    let prefilled = prefilled.as_ref().and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
    Ok(callback.prefilled(prefilled).with_script_data(kept))
}
