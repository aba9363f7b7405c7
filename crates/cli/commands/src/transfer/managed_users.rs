//! Terms and security questions of journeys. AM keeps them in the configuration of identity management: exports have them
//! among its objects. They become the service `managedUsers` of a realm.

use super::{Item, Kind};
use quorate_crest::Object;
use serde_json::{Map, Value, json};

pub use quorate_authn::journey::objects::settings::SERVICE;

/// Returns settings of the service for an object of identity management.
type Convert = fn(&Object) -> Map<String, Value>;

/// Objects of identity management that are taken over.
const TAKEN: [(&str, Convert); 2] = [("selfservice.terms", of_terms), ("selfservice.kba", of_questions)];

/// Removes the objects from `exported` that become the service, and returns it.
pub fn take(realm: &str, exported: &mut Object) -> Option<Item> {
    let kind = Kind::of_member("service")?;
    let mut body = Map::new();
    for (name, convert) in TAKEN {
        if let Some(Value::Object(object)) = exported.remove(name) {
            body.extend(convert(&object));
        }
    }
    let (realm, id) = (realm.to_owned(), SERVICE.to_owned());
    (!body.is_empty()).then(|| Item::new(kind, realm, None, id, body))
}

/// Returns the settings for the active version of the terms.
fn of_terms(terms: &Object) -> Map<String, Value> {
    let active = terms.get("active").and_then(Value::as_str).unwrap_or_default();
    let versions = terms.get("versions").and_then(Value::as_array);
    let is_active = |version: &&Value| version.get("version").and_then(Value::as_str) == Some(active);
    let Some(version) = versions.into_iter().flatten().find(is_active) else { return Map::new() };
    let mut settings = Map::from_iter([("termsVersion".to_owned(), active.into())]);
    for (theirs, ours) in [("createDate", "termsDate"), ("termsTranslations", "terms")] {
        settings.extend(version.get(theirs).map(|value| (ours.to_owned(), value.clone())));
    }
    settings
}

/// Returns the settings for security questions.
fn of_questions(kba: &Object) -> Map<String, Value> {
    let mut questions = Vec::new();
    for (id, texts) in kba.get("questions").and_then(Value::as_object).into_iter().flatten() {
        for (locale, text) in texts.as_object().into_iter().flatten() {
            questions.extend(text.as_str().map(|text| format!("{id}|{locale}|{text}")));
        }
    }
    let mut settings = Map::from_iter([("questions".to_owned(), json!(questions))]);
    for (theirs, ours) in [
        ("minimumAnswersToDefine", "answersToDefine"),
        ("minimumAnswersToVerify", "answersToVerify"),
        ("numberOfAttemptsAllowed", "answerAttempts"),
    ] {
        settings.extend(kba.get(theirs).map(|value| (ours.to_owned(), value.clone())));
    }
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terms_and_questions_become_a_service() {
        let exported = json!({
            "selfservice.terms": {"_id": "selfservice.terms", "active": "2", "versions": [
                {"version": "1", "createDate": "2019-10-28T04:20:11.320Z", "termsTranslations": {"en": "Old"}},
                {"version": "2", "createDate": "2020-10-28T04:20:11.320Z", "termsTranslations": {"en": "New", "fr": "Nouveau"}},
            ]},
            "selfservice.kba": {"kbaPropertyName": "kbaInfo", "minimumAnswersToDefine": 2, "minimumAnswersToVerify": 1,
                "questions": {"1": {"en": "Favorite color?", "fr": "Quelle couleur ?"}, "2": {"en": "First pet?"}}},
            "sync": {"mappings": []},
        });
        let mut exported = exported.as_object().cloned().expect("an object");
        let item = take("/alpha", &mut exported).expect("a service");
        assert_eq!((item.realm.as_str(), item.id.as_str()), ("/alpha", "managedUsers"));
        let expected = json!({"termsVersion": "2", "termsDate": "2020-10-28T04:20:11.320Z",
            "terms": {"en": "New", "fr": "Nouveau"}, "answersToDefine": 2, "answersToVerify": 1,
            "questions": ["1|en|Favorite color?", "1|fr|Quelle couleur ?", "2|en|First pet?"]});
        assert_eq!(Value::Object(item.body), expected);
        assert_eq!(exported.keys().collect::<Vec<_>>(), ["sync"], "the rest is reported as before");
        assert_eq!(take("/", &mut exported), None);
    }
}
