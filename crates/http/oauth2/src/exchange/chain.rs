//! Chains of exchanges: who acts, who acted before (RFC 8693 §4.1), and how long a chain may be.

use super::presented::Presented;
use quorate_tokens::{exchanged::Exchanged, origin::Origin};
use serde_json::{Value, json};

/// Longest chain of those who act for each other. More would be a loop between services.
const MAX_ACTING: usize = 5;

/// Longest chain of exchanges.
const MAX_EXCHANGES: usize = 10;

/// Returns the properties of tokens for which `subject` is exchanged, and which end with it and with the token of the
/// `actor`. `None` if too many exchanges stand behind them.
pub fn extend(subject: &Presented, actor: Option<&Presented>) -> Option<Exchanged> {
    let act = acting(actor.map(|actor| &*actor.sub), subject.act.clone())?;
    let of_actor = actor.into_iter().flat_map(|actor| &actor.origins).cloned();
    let of_actor = of_actor.map(|origin| Origin { is_of_actor: true, ..origin });
    (subject.exchanges() <= MAX_EXCHANGES).then(|| Exchanged {
        act,
        origins: subject.origins.iter().cloned().chain(of_actor).collect(),
        until: Some(actor.map_or(subject.expires, |actor| subject.expires.min(actor.expires))),
        audience: Vec::new(),
    })
}

/// Returns the claim `act` for a token of a subject whose present token has `before`: the one who acts now stands
/// outside, those who acted before inside (RFC 8693 §4.1). Without an actor, nothing changes. Returns `None` if there
/// are too many.
fn acting(actor: Option<&str>, before: Option<Value>) -> Option<Option<Value>> {
    let Some(actor) = actor else { return Some(before) };
    let mut depth = 1;
    let mut inner = before.as_ref();
    while let Some(act) = inner {
        (depth, inner) = (depth + 1, act.get("act"));
        if depth > MAX_ACTING {
            return None;
        }
    }
    Some(Some(match before {
        Some(before) => json!({"sub": actor, "act": before}),
        None => json!({"sub": actor}),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_may_act_for_each_other_and_their_names_stay_in_order() {
        let mut act = None;
        for name in ["a", "b", "c", "d", "e"] {
            act = acting(Some(name), act).expect("not too many");
        }
        let all =
            json!({"sub": "e", "act": {"sub": "d", "act": {"sub": "c", "act": {"sub": "b", "act": {"sub": "a"}}}}});
        assert_eq!(act, Some(all.clone()));
        assert_eq!(acting(None, Some(all.clone())), Some(Some(all.clone())), "nobody new");
        assert_eq!(acting(Some("f"), Some(all)), None);
    }
}
