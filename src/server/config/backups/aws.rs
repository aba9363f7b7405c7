//! Credentials and encryption for a bucket.
//!
//! There is no chain of providers: a metadata service is called only if `backups.credentials` names it.

use super::{Reader, Secret};

type Options = Vec<(&'static str, Secret)>;

pub(super) fn credentials(reader: &mut Reader<'_>) -> Option<Options> {
    const KEY: &str = "backups.credentials";
    let source = reader.required(KEY, |text| {
        ["keys", "web_identity", "container", "instance"]
            .into_iter()
            .find(|known| *known == text)
            .ok_or("must be keys, web_identity, container or instance")
    })?;
    const ECS: &str = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
    let (required, optional): (&[&str], &[(&str, &str)]) = match source {
        "keys" => return keys(reader),
        _ if reader.is_set("backups.access_key_id") => {
            reader.reject(KEY, "must be `keys` if `backups.access_key_id` is set");
            return None;
        }
        "web_identity" => (
            &["AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"],
            &[("AWS_ROLE_SESSION_NAME", "AWS_ROLE_SESSION_NAME"), ("AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL_STS")],
        ),
        "container" if reader.variable(&[ECS]).is_some() => (&[ECS], &[]),
        "container" => (&["AWS_CONTAINER_CREDENTIALS_FULL_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"], &[]),
        _ => (&[], &[("AWS_EC2_METADATA_SERVICE_ENDPOINT", "AWS_METADATA_ENDPOINT")]),
    };
    let mut options = Options::new();
    for name in required {
        let Some(value) = reader.variable(&[name]) else {
            reader.reject(KEY, format!("{source} needs the environment variable {name}"));
            return None;
        };
        options.push((name, Secret::new(&value)));
    }
    options.extend(
        optional
            .iter()
            .filter_map(|(name, option)| Some((*option, Secret::new(reader.variable(&[name])?.trim_end_matches('/'))))),
    );
    Some(options)
}

fn keys(reader: &mut Reader<'_>) -> Option<Options> {
    let key_id = reader.required("backups.access_key_id", |text| {
        match !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic() && !b"/,".contains(&byte)) {
            true => Ok(text.to_owned()),
            false => Err("must be printable, without spaces, commas and slashes"),
        }
    });
    let secret = reader.secret("backups.secret_access_key");
    if secret == Some(None) {
        reader.reject("backups.secret_access_key", "must be set");
    }
    let token = reader.secret("backups.session_token")?;
    if token.as_ref().is_some_and(|token| !token.expose().bytes().all(|byte| byte.is_ascii_graphic())) {
        reader.reject("backups.session_token", "must be one line without spaces");
    }
    let keys = [("AWS_ACCESS_KEY_ID", Secret::new(&key_id?)), ("AWS_SECRET_ACCESS_KEY", secret??)];
    Some(keys.into_iter().chain(token.map(|token| ("AWS_SESSION_TOKEN", token))).collect())
}

pub(super) fn encryption(reader: &mut Reader<'_>) -> Option<Options> {
    let kind = reader.optional("backups.encryption", |text| {
        ["AES256", "aws:kms", "aws:kms:dsse"]
            .into_iter()
            .find(|known| known.eq_ignore_ascii_case(text))
            .ok_or("must be AES256, aws:kms or aws:kms:dsse")
    })?;
    let key = reader.optional("backups.kms_key_id", |text| match kind {
        None | Some("AES256") => Err("needs `backups.encryption` = aws:kms"),
        Some(_) => Ok(("AWS_SSE_KMS_KEY_ID", Secret::new(text))),
    })?;
    Some(kind.map(|kind| ("AWS_SERVER_SIDE_ENCRYPTION", Secret::new(kind))).into_iter().chain(key).collect())
}
