//! Audiences of a token: the claim `aud` (RFC 7519 §4.1.3). One is written as text, several as a list.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::sync::Arc;

/// Audiences, at least one. The first is the one that tokens with a single audience would name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Audience {
    first: Arc<str>,
    others: Vec<Arc<str>>,
}

impl Audience {
    /// Creates a list of one.
    pub fn one(name: impl Into<Arc<str>>) -> Self {
        Self { first: name.into(), others: Vec::new() }
    }

    /// Adds those that are not in the list yet.
    #[must_use]
    pub fn and(mut self, more: &[Arc<str>]) -> Self {
        for name in more {
            if !self.has(name) {
                self.others.push(name.clone());
            }
        }
        self
    }

    /// Returns those that `keeps` selects; `None` if it selects none.
    pub fn filtered(&self, keeps: impl Fn(&str) -> bool) -> Option<Self> {
        let mut kept = [&self.first].into_iter().chain(&self.others).filter(|name| keeps(name)).cloned();
        Some(Self { first: kept.next()?, others: kept.collect() })
    }

    /// Returns the first.
    pub fn first(&self) -> &str {
        &self.first
    }

    /// Returns all of them.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        [&self.first].into_iter().chain(&self.others).map(|name| &**name)
    }

    /// Whether there are more than one.
    pub fn are_several(&self) -> bool {
        !self.others.is_empty()
    }

    /// Whether the token is for `name`.
    pub fn has(&self, name: &str) -> bool {
        *self.first == *name || self.others.iter().any(|other| **other == *name)
    }
}

impl Serialize for Audience {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.others.is_empty() {
            serializer.serialize_str(&self.first)
        } else {
            serializer.collect_seq([&self.first].into_iter().chain(&self.others))
        }
    }
}

impl<'de> Deserialize<'de> for Audience {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Written {
            One(Arc<str>),
            Several(Vec<Arc<str>>),
        }
        let (first, others) = match Written::deserialize(deserializer)? {
            Written::One(name) => (Some(name), Vec::new()),
            Written::Several(names) => {
                let mut names = names.into_iter();
                (names.next(), names.collect())
            }
        };
        let first = first.ok_or_else(|| serde::de::Error::custom("nobody is addressed"))?;
        Ok(Self { first, others })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn one_addressee_is_a_text_and_several_are_a_list() {
        let one = Audience::one("shop");
        let both = one.clone().and(&["stock".into(), "shop".into()]);
        for (addressees, written) in [(one, json!("shop")), (both, json!(["shop", "stock"]))] {
            assert_eq!(serde_json::to_value(&addressees).expect("serializes"), written);
            assert_eq!(serde_json::from_value::<Audience>(written).expect("parses"), addressees);
        }
        assert!(serde_json::from_value::<Audience>(json!([])).is_err());
    }
}
