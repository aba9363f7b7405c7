//! Multiplies one real user and refresh grant of a stopped node. Millions of logins would take a day of hashing.
//!
//! The copies arrive as a snapshot, as they would at a follower. All that is random in real records is random in them.

use std::path::Path;
use std::sync::{Arc, PoisonError};

use anyhow::{Context, Result};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use openraft::storage::RaftStateMachine;
use quorate_raft::grant_sets::{Authorization, refresh::StoredRefresh};
use quorate_raft::state::{Part, PlainActors};
use quorate_raft::store::{self, Opened, Sum};
use quorate_raft::{Document, DocumentKey, DurationMs, GrantId, Kind, RealmPath, TokenHash, codec, limits::SHARDS};
use ring::digest::{SHA256, digest};
use serde_json::json;

/// Name of the user who is copied. It occurs in all attributes.
pub const ORIGINAL: &str = "original";
/// One in so many users keeps the original's password hash. The others get random ones.
pub const WITH_PASSWORD: usize = 50;
const GROUP_SIZE: usize = 1000;

/// Tags of snapshot parts, and domains of token hashes. All are released formats.
const DOCUMENTS: u32 = 6;
const REFRESH: u32 = 15;
const HANDLE: u8 = 5;
const TOKEN: u8 = 6;
const HANDLE_CHARS: usize = 28;

fn hash<const N: usize>(domain: u8, bytes: &[u8]) -> [u8; N] {
    digest(&SHA256, &[&[domain], bytes].concat()).as_ref().first_chunk().copied().unwrap_or([0; N])
}

pub fn name(n: usize) -> String {
    hash::<12>(0, &n.to_be_bytes()).iter().map(|byte| char::from(b'a' + byte % 26)).collect()
}

fn handle(n: usize) -> [u8; 21] {
    hash(1, &n.to_be_bytes())
}

pub fn refresh_token(n: usize) -> String {
    [&handle(n)[..], &hash::<20>(2, &n.to_be_bytes())].map(|bytes| URL_SAFE_NO_PAD.encode(bytes)).concat()
}

struct Original {
    user: Document,
    grant: StoredRefresh,
}

impl Original {
    fn user(&self, n: usize) -> (DocumentKey, Document) {
        let mut body = String::from_utf8_lossy(&self.user.body).replace(ORIGINAL, &name(n));
        if let Some(at) = body.find("p=1$").filter(|_| !n.is_multiple_of(WITH_PASSWORD)) {
            let random = URL_SAFE_NO_PAD.encode([hash::<24>(3, &n.to_be_bytes()), hash(4, &n.to_be_bytes())].concat());
            body.replace_range(at + 4..at + 4 + random.len(), &random);
        }
        (
            DocumentKey::new(&RealmPath::root(), Kind::User, &name(n)),
            Document { body: body.into_bytes().into(), ..self.user.clone() },
        )
    }

    fn grant(&self, n: usize) -> (TokenHash, StoredRefresh) {
        let (token, mut id) = (refresh_token(n), self.grant.authorization.grant.0);
        id[..8].copy_from_slice(&hash::<8>(7, &n.to_be_bytes()));
        let authorization = Authorization {
            owner: name(n).into(),
            grant: GrantId(id),
            ..Authorization::clone(&self.grant.authorization)
        };
        let later = DurationMs(100 * n as u64);
        let grant = StoredRefresh {
            authorization: Arc::new(authorization),
            token: TokenHash(hash(TOKEN, token.as_bytes())),
            expires: self.grant.expires.map(|expires| expires + later),
            ..self.grant.clone()
        };
        (TokenHash(hash(HANDLE, token.split_at(HANDLE_CHARS).0.as_bytes())), grant)
    }

    /// Returns the parts with one group, its users and their grants.
    fn parts(&self, group: usize) -> Result<Vec<Part>> {
        let numbers = group * GROUP_SIZE..(group + 1) * GROUP_SIZE;
        let mut documents: Vec<_> = numbers.clone().map(|n| self.user(n)).collect();
        let (id, references): (_, Vec<_>) =
            (format!("group{group}"), documents.iter().map(|(key, _)| key.clone()).collect());
        let body = json!({"username": id, "uniqueMember": references.iter().map(|key| &*key.id).collect::<Vec<_>>()});
        let group = Document { body: body.to_string().into_bytes().into(), references, ..self.user.clone() };
        documents.push((DocumentKey::new(&RealmPath::root(), Kind::Group, &id), group));
        let mut parts = vec![Part(codec::encode(&(DOCUMENTS, documents))?)];
        let grants: Vec<_> = numbers.map(|n| (handle(n)[20] % SHARDS, self.grant(n))).collect();
        for shard in 0..SHARDS {
            let own: Vec<_> = grants.iter().filter(|(of, _)| *of == shard).map(|(_, grant)| grant).collect();
            parts.push(Part(codec::encode(&(REFRESH, shard, own))?));
        }
        Ok(parts)
    }
}

/// Adds `users` copies to the snapshot in `dir`. Returns the size of the new snapshot.
pub async fn multiply(dir: &Path, users: usize) -> Result<u64> {
    let actors = Arc::new(PlainActors::default());
    let Opened { mut machine, snapshots, released, .. } = store::open(dir, actors.clone()).await?;
    let state = actors.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
    let user = state.documents.get(&DocumentKey::new(&RealmPath::root(), Kind::User, ORIGINAL)).context("no user")?;
    let (_, grant) = state.grants.iter().find_map(|shard| shard.refresh_tokens().iter().next()).context("no grant")?;
    let (original, current) =
        (Original { user: Document::clone(&user), grant }, snapshots.current().context("no snapshot")?);

    let (mut sum, groups) = (current.snapshot.sum(), 0..users.div_ceil(GROUP_SIZE));
    for group in groups.clone() {
        for Part(part) in original.parts(group)? {
            let mut crc = crc32fast::Hasher::new_with_initial(sum.crc);
            crc.update(&(part.len() as u64).to_be_bytes());
            crc.update(&part);
            sum = Sum { parts: sum.parts + 1, bytes: sum.bytes + part.len() as u64, crc: crc.finalize() };
        }
    }
    let mut receiver = snapshots.receive(current.meta.clone(), sum).await?;
    receiver.push(current.snapshot.read(0, usize::MAX).await?).await?;
    for group in groups {
        receiver.push(original.parts(group)?).await?;
    }
    machine.install_snapshot(&current.meta, receiver.finish().await?.snapshot).await?;
    drop((machine, snapshots, current));
    released.wait().await;
    Ok(sum.bytes)
}
