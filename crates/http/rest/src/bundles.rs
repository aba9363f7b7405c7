//! Distributes many writes over log entries of a bounded size.

use quorate_app::app::WriteError;
use quorate_crest::Call;
use quorate_raft::{RealmPath, Write, documents::Change};

/// Size to which a log entry is filled, in bytes. It is well below the log's own limit (`MAX_PROPOSAL_BYTES`).
const MAX_ENTRY: usize = 1 << 20;

fn reference_cost(realm: &RealmPath, id: &str) -> usize {
    realm.as_str().len() + id.len() + 16
}

/// Estimates the size of a write in the log, in bytes.
fn cost(write: &Write) -> usize {
    let content = match &write.change {
        Change::Put { body, references, .. } => {
            body.len() + references.iter().map(|key| reference_cost(&key.realm, &key.id)).sum::<usize>()
        }
        Change::Delete | Change::Keep | Change::Unpack => 0,
    };
    reference_cost(&write.key.realm, &write.key.id) + content
}

/// Packs bundles of writes into log entries, keeping their order. Each entry fits the limit, unless a single bundle
/// exceeds it.
fn parts(bundles: impl IntoIterator<Item = Vec<Write>>) -> Vec<Vec<Write>> {
    let mut parts: Vec<Vec<Write>> = Vec::new();
    let mut room = 0;
    for bundle in bundles {
        let cost: usize = bundle.iter().map(cost).sum();
        match parts.last_mut() {
            Some(part) if cost <= room => part.extend(bundle),
            _ => {
                parts.push(bundle);
                room = MAX_ENTRY;
            }
        }
        room = room.saturating_sub(cost);
    }
    parts
}

/// Stores bundles of writes in their order: in one log entry if they fit, and no bundle in two.
///
/// # Errors
/// The first refusal. Earlier entries stay in effect.
pub async fn store_all(call: &Call<'_>, bundles: Vec<Vec<Write>>) -> Result<(), WriteError> {
    for part in parts(bundles) {
        call.write_all(part).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::groups::{
        sources::{MemberSources, Members},
        write,
    };
    use quorate_crest::Object;
    use quorate_raft::{DocumentKey, Kind, Precondition};

    /// Writes that do not fit into one log entry are split; others stay together.
    #[test]
    fn entries_are_bounded() {
        let alpha = RealmPath::from("/alpha");
        let with = |n: usize, members: usize| {
            let members: Members = (0..members).map(|m| (format!("user{m:06}").into(), MemberSources::SCIM)).collect();
            write(
                &DocumentKey::new(&alpha, Kind::Group, &format!("g{n}")),
                Precondition::Present,
                Object::new(),
                &members,
            )
        };
        let small: Vec<Write> = (0..200).map(|n| with(n, 10)).collect();
        assert_eq!(parts(small.chunks(1).map(<[Write]>::to_vec)), [small]);
        let large: Vec<Write> = (0..8).map(|n| with(n, 10_000)).collect();
        let torn = parts(large.chunks(1).map(<[Write]>::to_vec));
        assert!(torn.len() > 2 && torn.iter().all(|part| part.iter().map(cost).sum::<usize>() <= MAX_ENTRY));
        assert_eq!(torn.concat(), large);
        assert!(parts(Vec::new()).is_empty());
    }
}
