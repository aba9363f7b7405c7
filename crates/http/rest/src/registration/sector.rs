//! Sector identifier URIs (OpenID Connect Core §8.1): clients of one sector know their users by the same subjects. Its
//! document lists the redirection URIs of all of them, so that no stranger can join.

use super::metadata::{Profile, REDIRECT_URIS, SECTOR};
use quorate_app::app::AppState;
use quorate_tokens::error::{Result, invalid_metadata as invalid};
use serde_json::Value;

/// Largest document, bytes.
const MAX_BYTES: usize = 64 << 10;

/// Checks the sector of a client, if it names one and sector or redirection URIs have changed.
///
/// # Errors
/// `invalid_client_metadata` if the document cannot be fetched or does not list all redirection URIs.
pub async fn check(app: &AppState, profile: &Profile, former: &Profile) -> Result<()> {
    let is_same = [SECTOR, REDIRECT_URIS].into_iter().all(|place| profile.get(place) == former.get(place));
    let Some(url) = profile.get(SECTOR).and_then(Value::as_str).filter(|_| !is_same) else { return Ok(()) };
    match app.web_client().fetch(url, "application/json", MAX_BYTES).await {
        Ok(document) if lists_all(&document, &profile.list(REDIRECT_URIS)) => Ok(()),
        other => {
            tracing::debug!(cause = other.err(), "the document of a sector is missing, or does not list a client");
            Err(invalid("sector_identifier_uri"))
        }
    }
}

/// Whether the document is a list with all of `uris`.
fn lists_all(document: &[u8], uris: &[String]) -> bool {
    serde_json::from_slice::<Vec<String>>(document).is_ok_and(|listed| uris.iter().all(|uri| listed.contains(uri)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sector_lists_every_redirection_uri() {
        let uris = ["https://a.example/cb".to_owned(), "https://b.example/cb".to_owned()];
        assert!(lists_all(br#"["https://b.example/cb", "https://a.example/cb", "https://c.example/cb"]"#, &uris));
        for document in [r#"["https://a.example/cb"]"#, r#"{"https://a.example/cb": 1}"#, "[]", "", "<html>"] {
            assert!(!lists_all(document.as_bytes(), &uris), "{document}");
        }
    }
}
