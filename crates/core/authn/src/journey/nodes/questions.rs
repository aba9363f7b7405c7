//! Nodes for security questions. Answers are hashed when the profile is written, and never sent back.

use crate::{
    journey::{
        callback::{Callback, CallbackResponse, Purpose},
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::{
            ManagedUser, USER_NAME, collect,
            settings::{Question, UserSettings},
        },
    },
    profile::{Amended, WRONG_ANSWERS, amend},
    questions::{QUESTIONS, normalize, verify},
    wrong_codes::Code,
};
use quorate_app::{app, identity::proof::Factor, state::user_profile};
use quorate_base::host;
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// `KbaCreateNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct KbaCreate {
    message: Map<String, Value>,
    allow_user_defined_questions: bool,
}

impl Default for KbaCreate {
    fn default() -> Self {
        Self { message: Map::new(), allow_user_defined_questions: true }
    }
}

impl KbaCreate {
    /// Returns a chosen question with its answer, as profiles have it; `None` if it cannot be used.
    fn entry(&self, predefined: &[Question], question: &str, answer: &str) -> Option<Value> {
        let is_it = |text: &Value| text.as_str().is_some_and(|text| normalize(text) == normalize(question));
        let known = predefined.iter().find(|known| known.text.values().any(is_it));
        match (known, question.trim()) {
            (_, "") => None,
            _ if answer.trim().is_empty() => None,
            (Some(known), _) => Some(json!({"questionId": known.id, "answer": answer})),
            (None, own) => self.allow_user_defined_questions.then(|| json!({"customQuestion": own, "answer": answer})),
        }
    }
}

impl Node for KbaCreate {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let request = visit.context.request;
        let settings = UserSettings::of(visit.context.app, visit.context.realm);
        let (predefined, wanted) = (settings.questions(), settings.answers_to_define());
        if !self.allow_user_defined_questions && predefined.len() < wanted {
            return Err(NodeError::of(format!("the realm has fewer than {wanted} security questions")));
        }
        let text = |n: usize, answer: &CallbackResponse| {
            answer.values().get(n).and_then(Value::as_str).unwrap_or_default().to_owned()
        };
        let given: Vec<(String, String)> =
            visit.answers.iter().map(|answer| (text(0, answer), text(1, answer))).collect();
        let mut chosen: Vec<String> = given.iter().map(|(question, _)| normalize(question)).collect();
        chosen.sort_unstable();
        chosen.dedup();
        let entries: Vec<Value> =
            given.iter().filter_map(|(question, answer)| self.entry(&predefined, question, answer)).collect();
        if entries.len() == wanted && chosen.len() == wanted {
            collect(&mut visit.journey.state, true, QUESTIONS, entries.into());
            return Step::done();
        }
        let prompt = request.localized(&self.message, "Select a security question");
        let shown: Vec<String> =
            predefined.iter().map(|question| request.localized(&question.text, &question.id).to_owned()).collect();
        let callback = |n: usize| {
            let question = given.get(n).map(|(question, _)| Value::from(question.as_str()));
            Callback::kba_create(prompt, &shown, self.allow_user_defined_questions).prefilled(question.as_slice())
        };
        Step::ask((0..wanted).map(callback).collect())
    }
}

/// Returns the stored questions of a user.
fn questions(user: &ManagedUser) -> &[Value] {
    user_profile::QUESTIONS.all(user.entry.json())
}

/// `KbaDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct KbaDecision {
    identity_attribute: String,
}

impl Default for KbaDecision {
    fn default() -> Self {
        Self { identity_attribute: USER_NAME.to_owned() }
    }
}

impl Node for KbaDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let wanted = UserSettings::of(visit.context.app, visit.context.realm).answers_to_define();
        let user = visit.object(&self.identity_attribute).await?;
        Step::decided(user.is_some_and(|user| questions(&user).len() >= wanted))
    }
}

/// `KbaVerifyNode`. Users have their questions in one attribute only, so `kbaInfoAttribute` makes no difference.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct KbaVerify {
    identity_attribute: String,
}

impl Default for KbaVerify {
    fn default() -> Self {
        Self { identity_attribute: USER_NAME.to_owned() }
    }
}

/// Returns a stored question without its answer.
fn without_answer(question: &Value) -> Value {
    let mut question = question.clone();
    if let Some(members) = question.as_object_mut() {
        members.remove("answer");
    }
    question
}

/// Draws `count` of the questions at random.
fn drawn(questions: &[Value], count: usize) -> Vec<Value> {
    let mut left: Vec<Value> = questions.iter().map(without_answer).collect();
    let draw = |_| {
        let place = u64::from_be_bytes(host::random()) % u64::try_from(left.len()).unwrap_or(1).max(1);
        let place = usize::try_from(place).unwrap_or_default();
        (place < left.len()).then(|| left.swap_remove(place))
    };
    (0..count).filter_map(draw).collect()
}

impl KbaVerify {
    /// Returns the text of a question, in the caller's language.
    fn text(visit: &NodeContext<'_, '_>, predefined: &[Question], question: &Value) -> Option<String> {
        if let Some(custom) = question.get("customQuestion").and_then(Value::as_str) {
            return Some(custom.to_owned());
        }
        let id = question.get("questionId").and_then(Value::as_str)?;
        let known = predefined.iter().find(|known| known.id == id)?;
        Some(visit.context.request.localized(&known.text, id).to_owned())
    }
}

impl Node for KbaVerify {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let app = visit.context.app;
        let settings = UserSettings::of(app, visit.context.realm);
        let user = visit.pinned_object(&self.identity_attribute).await?;
        let user = user.ok_or_else(|| NodeError::of("there is no such user"))?;
        let wrong = user.entry.json().get(WRONG_ANSWERS).and_then(Value::as_u64).unwrap_or_default();
        if settings.answer_attempts().is_some_and(|most| wrong >= u64::try_from(most).unwrap_or(u64::MAX)) {
            return Err(NodeError::of("the user has given too many wrong answers"));
        }
        // Exactly the questions that were asked are checked. Others cannot be tried by starting again.
        let name = format!("{}.questions", visit.id);
        let asked = visit.journey.state.shared(&name).and_then(Value::as_array).cloned().unwrap_or_default();
        if visit.answers.is_empty() || visit.answers.len() != asked.len() {
            let predefined = settings.questions();
            let asked = drawn(questions(&user), settings.answers_to_verify());
            let texts = asked.iter().map(|question| Self::text(visit, &predefined, question));
            let texts = texts.collect::<Option<Vec<_>>>().filter(|texts| texts.len() == settings.answers_to_verify());
            let texts = texts.ok_or_else(|| NodeError::of("the user has too few security questions"))?;
            visit.journey.state.put_shared(&name, asked);
            let ask = |text: &String| Callback::password(text).with_purpose(Purpose::SecurityAnswer);
            return Step::ask(texts.iter().map(ask).collect());
        }
        let answers = visit.answers;
        let checked = async {
            let mut all = true;
            for (question, answer) in asked.iter().zip(answers) {
                let stored = questions(&user).iter().find(|stored| without_answer(stored) == *question);
                all &= verify(app.passwords(), stored.unwrap_or(&Value::Null), answer.text()).await?;
            }
            Ok(all)
        };
        let is_right = visit.guarded(Code::Answers, checked).await?;
        if visit.confirm(is_right) {
            visit.prove(Factor::SecurityAnswers);
        }
        let counted = amend(app, &user.key, app::Purpose::SignIn, |body| {
            let before = body.remove(WRONG_ANSWERS).and_then(|count| count.as_u64()).unwrap_or_default();
            if is_right && before == 0 {
                return Amended::Kept(());
            }
            if !is_right {
                body.insert(WRONG_ANSWERS.into(), before.saturating_add(1).into());
            }
            Amended::Changed { value: (), ends: false }
        });
        counted.await?;
        visit.journey.state.remove(&name);
        Step::decided(is_right)
    }
}
