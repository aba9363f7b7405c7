//! Credentials for a document whose server has a private CA or requires a bearer token.

use bytes::Bytes;
use hyper::Response;
use quorate_outbound::{tls::roots, web_client::WebClient};
use rustls::RootCertStore;
use std::path::PathBuf;
use zeroize::Zeroizing;

/// CAs and bearer token for one URL.
pub enum Credentials {
    /// Values from a stored document.
    Configured {
        /// CAs that replace those of the node.
        ca: Option<RootCertStore>,
        /// Token for the header `Authorization`.
        bearer_token: Option<Zeroizing<String>>,
    },
    /// Directory with the files `ca.crt` and `token` of a Kubernetes service account. Kubernetes replaces them, so they
    /// are read for each fetch.
    ServiceAccount(PathBuf),
}

impl Credentials {
    /// No token, and the CAs of the node.
    pub(super) const NONE: Self = Self::Configured { ca: None, bearer_token: None };

    /// Like [`WebClient::fetch`], with these credentials.
    pub(super) async fn fetch(
        &self,
        client: &WebClient,
        url: &str,
        accept: &str,
        max: usize,
    ) -> Result<Response<Bytes>, String> {
        let (ca, token) = match self {
            Self::Configured { ca, bearer_token } => (ca.clone(), bearer_token.clone()),
            Self::ServiceAccount(directory) => {
                let unreadable = |error| format!("the service account in {} is unusable: {error}", directory.display());
                let mut ca = RootCertStore::empty();
                roots::add_file(&mut ca, &directory.join("ca.crt")).map_err(unreadable)?;
                let token = tokio::fs::read_to_string(directory.join("token")).await.map_err(unreadable)?;
                (Some(ca), Some(Zeroizing::new(token)))
            }
        };
        // The operator has named the API server, so the rules for URLs of realms and clients do not apply.
        let client = if matches!(self, Self::ServiceAccount(_)) { client.unrestricted() } else { client.clone() };
        let client = ca.map_or_else(|| client.clone(), |ca| client.trusting_only(ca));
        client.fetch_with_token(url, token.as_ref().map(|token| token.trim()), accept, max).await
    }
}
