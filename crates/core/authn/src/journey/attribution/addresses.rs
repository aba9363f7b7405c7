//! Binds a one-time code to one email address, and keeps a typed address from receiving an existing user's code or link.
//!
//! As in AM, a code goes to a collected address rather than to the profile's, so that journeys can confirm new addresses.
//!
//! | the address was collected                         | consequence                                                |
//! |---------------------------------------------------|------------------------------------------------------------|
//! | before any user was named                         | doubtful; its code is void for a user who does not have it |
//! | in place of another, while the user is unverified | doubtful                                                   |
//! | in place of the one to which a code was sent      | that code is void                                          |
//!
//! A doubtful address is not used for an existing user who is unverified and does not have it.

use super::{
    attributes::{has_value, keep_only_values_of},
    snapshot::Snapshot,
};
use crate::journey::{
    node::NodeContext,
    nodes::{mail, one_time},
    objects::PASSWORD,
    state::Journey,
};
use serde_json::{Map, Value};

/// Returns the collected attributes that hold an email address, whatever their names.
fn addresses(collected: &Map<String, Value>) -> impl Iterator<Item = (&String, &Value)> {
    collected.iter().filter(|(name, value)| *name != PASSWORD && value.as_str().is_some_and(|text| text.contains('@')))
}

/// Whether this journey has verified a password or another factor. Unlike [`NodeContext::is_verified`], a second factor
/// alone counts, and the session that the journey renews does not.
fn is_verified(journey: &Journey) -> bool {
    journey.subject.is_some() || !journey.attribution.factors.is_empty()
}

/// Returns the address to which a code was or will be sent, unless the current node has set it.
fn earlier_recipient<'s>(journey: &Journey, before: &'s Snapshot) -> Option<&'s Value> {
    before.value(mail::ADDRESS).filter(|address| journey.state.get(mail::ADDRESS) == Some(*address))
}

fn void_code(journey: &mut Journey) {
    for key in [mail::ADDRESS, one_time::PASSWORD, one_time::TIMESTAMP] {
        journey.state.remove(key);
    }
}

/// Handles the addresses that were typed before the journey had a user.
pub(super) fn first_user_named(visit: &mut NodeContext<'_, '_>, before: &Snapshot) {
    let typed: Vec<_> = addresses(&before.collected).collect();
    visit.journey.attribution.doubtful_addresses.extend(typed.iter().map(|(name, _)| (*name).clone()));
    if let Some(recipient) = earlier_recipient(visit.journey, before)
        && let Some((name, _)) = typed.iter().find(|(_, address)| *address == recipient)
        && visit.user().is_some_and(|user| !has_value(&user, name, recipient))
    {
        void_code(visit.journey);
    }
}

/// Handles the addresses that the current node has collected.
pub(super) fn follow_changes(journey: &mut Journey, before: &Snapshot, collected: &Map<String, Value>) {
    for (name, address) in addresses(collected).filter(|(name, now)| before.collected.get(*name) != Some(*now)) {
        let (replaces, is_verified) = (before.collected.contains_key(name), is_verified(journey));
        if replaces && !is_verified {
            journey.attribution.doubtful_addresses.insert(name.clone());
        }
        // A verified user who has used a code may go on to confirm a new address.
        let is_next_confirmation = is_verified && journey.state.get(one_time::TIMESTAMP).is_none();
        if (replaces || is_next_confirmation) && earlier_recipient(journey, before).is_some_and(|to| to != address) {
            void_code(journey);
        }
    }
}

/// Removes the doubtful addresses from the collected attributes, before a node sends to one or stores it.
pub(super) fn remove_doubtful(visit: &mut NodeContext<'_, '_>) {
    if visit.journey.attribution.doubtful_addresses.is_empty() || is_verified(visit.journey) {
        return;
    }
    let Some(user) = visit.user() else { return };
    let names = std::mem::take(&mut visit.journey.attribution.doubtful_addresses);
    keep_only_values_of(&user, names, visit.journey);
}
