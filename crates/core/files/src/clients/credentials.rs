//! What a client can authenticate with, for reads and audits.

use super::{
    keys,
    table::{JWK_SET, JWKS_URI},
};
use jiff::Timestamp;
use quorate_app::{
    app::AppState,
    identity::agent_secret::SINCE,
    state::{inheritance, views::Entry},
};
use quorate_crypto::pem;
use quorate_policy::api::{
    WORKLOADS,
    wire::{Credential, CredentialKind},
};
use quorate_raft::{DocumentKey, Kind};
use quorate_tokens::settings::client_secret::{NO_EXPIRY, Secrets};
use serde_json::Value;
use std::collections::BTreeSet;
use x509_parser::{certificate::X509Certificate, prelude::FromDer};

/// Returns the credentials of a stored client.
pub fn of(app: &AppState, key: &DocumentKey, entry: &Entry) -> Vec<Credential> {
    let group = inheritance::group(app.views(), entry);
    let client = inheritance::merged(entry.json(), group.as_deref().map(Entry::json));

    let mut credentials = secrets(app, &client);
    for (place, value) in client.as_object().into_iter().flat_map(keys::present) {
        match place {
            JWK_SET => {
                credentials.extend(keys::in_set(value).iter().map(|key| named(CredentialKind::Key, &key["kid"])))
            }
            JWKS_URI => credentials.push(named(CredentialKind::KeyUrl, value)),
            _ => credentials.push(certificate(value)),
        }
    }

    if keys::has_default_subject(&client) {
        credentials.push(named(CredentialKind::Certificate, &format!("CN={}", key.id).into()));
    }

    let issuers = app.rows(&key.realm, Kind::WorkloadIssuer);
    let binding =
        issuers.iter().filter(|row| row.entry.document.references.contains(key)).map(|row| row.id.to_string());
    let bound =
        client[WORKLOADS].as_array().into_iter().flatten().filter_map(|it| it["issuer"].as_str().map(str::to_owned));
    let issuers: BTreeSet<String> = binding.chain(bound).collect();

    credentials.extend(issuers.into_iter().map(|issuer| named(CredentialKind::Workload, &issuer.into())));
    credentials
}

fn named(kind: CredentialKind, name: &Value) -> Credential {
    Credential { kind, name: name.as_str().map(str::to_owned), since: None, until: None }
}

fn time(seconds: impl TryInto<i64>) -> Option<String> {
    Some(Timestamp::from_second(seconds.try_into().ok()?).ok()?.to_string())
}

fn secrets(app: &AppState, client: &Value) -> Vec<Credential> {
    let secrets = Secrets::compile(client);

    let current = secrets.current.as_ref().map(|_| Credential {
        kind: CredentialKind::Secret,
        name: None,
        since: client[SINCE].as_u64().and_then(time),
        until: None,
    });
    let second = secrets.former(app).map(|former| Credential {
        kind: CredentialKind::SecondSecret,
        name: None,
        since: former.since.and_then(time),
        until: Some(former.until).filter(|until| *until != NO_EXPIRY).and_then(|until| time(until.unix_secs())),
    });

    current.into_iter().chain(second).collect()
}

/// Describes a certificate or a public key in PEM, or else the name that a certificate must have.
fn certificate(value: &Value) -> Credential {
    let Some(der) = value.as_str().filter(|text| text.contains("-----") || text.len() > 256).and_then(pem::decode)
    else {
        return named(CredentialKind::Certificate, value);
    };
    let Ok((_, certificate)) = X509Certificate::from_der(&der) else { return named(CredentialKind::Key, &Value::Null) };

    Credential {
        kind: CredentialKind::Certificate,
        name: Some(certificate.subject().to_string()),
        since: time(certificate.validity().not_before.timestamp()),
        until: time(certificate.validity().not_after.timestamp()),
    }
}
