//! Settings for members that come and go without an operator.

use super::{peers::Peers, reader::Reader};
use quorate_cluster::settings::{AutoMembership, Joining, Removal};

pub(super) fn read(reader: &mut Reader<'_>, peers: Option<&Peers>) -> Option<AutoMembership> {
    let join_after = reader.seconds_or_never("members.join_after_seconds");
    let remove_after = reader.seconds_or_never("members.remove_after_seconds");
    let fewest_voters = reader.number("members.fewest_voters", 1..=99);
    let peers = peers?;
    if join_after?.is_some() && peers.own.is_none() {
        reader.reject("members.join_after_seconds", "needs `cluster` to list this node, and the nodes to join through");
        return None;
    }
    let contacts = peers.others.iter().map(ToString::to_string).collect();
    let fewest_voters = usize::try_from(fewest_voters?).ok()?;
    Some(AutoMembership {
        joining: join_after?.map(|after| Joining { after, contacts }),
        removal: remove_after?.map(|after| Removal { after, fewest_voters }),
    })
}
