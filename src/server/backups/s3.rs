//! Objects in a bucket of an S3-compatible store. No request carries more than one piece, so memory does not grow with
//! a backup, and a request that fails is cheap to repeat.

mod signature;

use super::{
    name::compact_time,
    place::{PIECE, Pieces},
};
use crate::server::config::backups::BucketSettings;
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use hyper::{
    Request, Response, StatusCode,
    header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_RANGE, ETAG},
};
use quorate_app::app::{tls::roots, web_client::WebClient};
use quorate_base::{
    host,
    text::{
        egress::EgressPolicy,
        hex,
        xml::{Xml, XmlElement},
    },
};
use quorate_crypto::secrets::sha256;
use signature::Signed;
use std::{fmt, io, time::Duration};
use tokio::time::{sleep, timeout};

/// Time for one request.
const PATIENCE: Duration = Duration::from_secs(120);

/// Pauses before a request is repeated.
const PAUSES: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(1)];

/// Number of keys on a page of a list. A page must fit into the limits of [`Xml`].
const PAGE: &str = "50";

/// Largest number of pages of a list.
const MAX_PAGES: usize = 4000;

/// Largest number of parts of an object.
const MAX_PARTS: usize = 10_000;

/// Bucket.
pub struct Bucket {
    settings: BucketSettings,
    client: WebClient,
}

/// Request to a bucket.
#[derive(Default)]
struct Call<'c> {
    method: &'static str,
    /// Name of the object below the prefix; `None` for the bucket itself.
    name: Option<&'c str>,
    query: &'c [(&'c str, &'c str)],
    range: Option<String>,
    body: Bytes,
}

fn unexpected(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("the store's response {what}: is this an S3-compatible store?"))
}

/// Whether an element has this name. Stores differ in whether they use a namespace.
fn is(element: XmlElement<'_>, name: &str) -> bool {
    element.document.element(element.node).is_some_and(|element| element.name.local_name == name)
}

/// Returns the texts of all elements with this name; `None` if the body is not XML with this root.
fn texts(body: &[u8], root: &str, name: &str) -> Option<Vec<String>> {
    let xml = Xml::parse(str::from_utf8(body).ok()?.trim_start())?;
    let texts = xml.root().descendants().filter(|element| is(*element, name)).map(XmlElement::text).collect();
    is(xml.root(), root).then_some(texts)
}

/// Describes a refusal by its code. The rest of the answer may repeat the request, with its signature.
fn refusal(method: &str, answer: &Response<Bytes>) -> io::Error {
    let code = texts(answer.body(), "Error", "Code").and_then(|mut codes| codes.pop()).unwrap_or_default();
    let code: String = code.chars().filter(char::is_ascii_alphanumeric).take(64).collect();
    let advice = match &*code {
        "SignatureDoesNotMatch" | "InvalidAccessKeyId" => ": check backups.access_key_id and backups.secret_access_key",
        "AuthorizationHeaderMalformed" | "PermanentRedirect" => ": check backups.region",
        "AccessDenied" => ": the access key needs list, get, put and delete permissions",
        "NoSuchBucket" => ": create the bucket",
        "RequestTimeTooSkewed" => ": the clock of this machine or of the store is wrong",
        _ => "",
    };
    let told = format!("the store responded to {method} with {} {code}", answer.status().as_u16());
    io::Error::other(format!("{}{advice}", told.trim_end()))
}

impl Bucket {
    /// Prepares a client.
    pub fn new(settings: &BucketSettings) -> io::Result<Self> {
        let client = WebClient::new(roots::system_and(settings.ca.as_deref())?, EgressPolicy::Anywhere, "no address");
        Ok(Self { settings: settings.clone(), client })
    }

    /// Returns the names that begin with `prefix`.
    pub async fn list(&self, prefix: &str) -> io::Result<Vec<String>> {
        let prefix = format!("{}{prefix}", self.settings.prefix);
        let (mut names, mut token) = (Vec::new(), None::<String>);
        for _ in 0..MAX_PAGES {
            let mut query = vec![("list-type", "2"), ("max-keys", PAGE), ("prefix", &prefix)];
            query.extend(token.as_deref().map(|token| ("continuation-token", token)));
            let page = self.call(Call { method: "GET", query: &query, ..Call::default() }).await?;
            let all = |name| texts(page.body(), "ListBucketResult", name).ok_or_else(|| unexpected("is not a list"));
            names
                .extend(all("Key")?.iter().filter_map(|key| Some(key.strip_prefix(&self.settings.prefix)?.to_owned())));
            if all("IsTruncated")? != ["true"] {
                return Ok(names);
            }
            token = Some(all("NextContinuationToken")?.pop().ok_or_else(|| unexpected("has no continuation token"))?);
        }
        Err(io::Error::other("the backup location has more than 200000 files: remove old backups"))
    }

    /// Writes an object. It appears as a whole or not at all.
    pub async fn write(&self, name: &str, mut pieces: Pieces<'_>) -> io::Result<()> {
        let (name, first) = (Some(name), pieces.try_next().await?.unwrap_or_default());
        let Some(second) = pieces.try_next().await? else {
            return self.call(Call { method: "PUT", name, body: first, ..Call::default() }).await.map(drop);
        };
        let begun = self.call(Call { method: "POST", name, query: &[("uploads", "")], ..Call::default() }).await?;
        let id = texts(begun.body(), "InitiateMultipartUploadResult", "UploadId").and_then(|mut ids| ids.pop());
        let id = id.ok_or_else(|| unexpected("has no upload ID"))?;
        let uploaded = self.upload(name, &id, stream::iter([Ok(first), Ok(second)]).chain(pieces).boxed_local()).await;
        if uploaded.is_err() {
            // The first error is the one to report.
            drop(self.call(Call { method: "DELETE", name, query: &[("uploadId", &id)], ..Call::default() }).await);
        }
        uploaded
    }

    async fn upload(&self, name: Option<&str>, id: &str, pieces: Pieces<'_>) -> io::Result<()> {
        let (mut parts, mut pieces) = (String::new(), pieces.zip(stream::iter(1..)));
        while let Some((body, number)) = pieces.next().await {
            if number > MAX_PARTS {
                return Err(io::Error::other("the backup is too large for one object: use a folder"));
            }
            let number = number.to_string();
            let query = &[("partNumber", &*number), ("uploadId", id)];
            let answer = self.call(Call { method: "PUT", name, query, body: body?, range: None }).await?;
            let tag = answer.headers().get(ETAG).and_then(|tag| tag.to_str().ok());
            let tag = tag.filter(|tag| tag.len() <= 256).ok_or_else(|| unexpected("has no ETag"))?;
            let tag = tag.replace('&', "&amp;").replace('<', "&lt;");
            parts.push_str(&format!("<Part><PartNumber>{number}</PartNumber><ETag>{tag}</ETag></Part>"));
        }
        let body = format!("<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>").into();
        let answer = self.call(Call { method: "POST", name, query: &[("uploadId", id)], body, range: None }).await?;
        // The status is sent before the parts are joined, so an error may follow a 200.
        match texts(answer.body(), "Error", "Code") {
            Some(_) => Err(refusal("POST", &answer)),
            None => Ok(()),
        }
    }

    /// Reads an object.
    pub fn read(&self, name: &str) -> Pieces<'_> {
        let next = move |rest: Option<(String, usize)>| async move {
            let Some((name, from)) = rest else { return Ok(None) };
            let range = Some(format!("bytes={from}-{}", from + PIECE - 1));
            let answer = self.call(Call { method: "GET", name: Some(&name), range, ..Call::default() }).await?;
            let end = from + answer.body().len();
            let size = match answer.status() {
                StatusCode::PARTIAL_CONTENT => {
                    let range = answer.headers().get(CONTENT_RANGE).and_then(|range| range.to_str().ok());
                    range.and_then(|range| range.rsplit_once('/')?.1.parse().ok()).filter(|_| end > from)
                }
                _ => (from == 0).then_some(end),
            };
            let size =
                size.filter(|size| *size <= 2 * MAX_PARTS * PIECE).ok_or_else(|| unexpected("has an invalid range"))?;
            Ok(Some((answer.into_body(), (end < size).then_some((name, end)))))
        };
        stream::try_unfold(Some((name.to_owned(), 0)), next).boxed_local()
    }

    /// Removes an object, if it is there.
    pub async fn remove(&self, name: &str) -> io::Result<()> {
        self.call(Call { method: "DELETE", name: Some(name), ..Call::default() }).await.map(drop)
    }

    /// Sends a request, and repeats it if the store is busy or away.
    async fn call(&self, call: Call<'_>) -> io::Result<Response<Bytes>> {
        let mut pauses = PAUSES.into_iter();
        loop {
            let error = match timeout(PATIENCE, self.client.send(self.request(&call)?, PIECE)).await {
                Ok(Ok(answer)) => match answer.status().as_u16() {
                    200..300 => return Ok(answer),
                    404 if call.method == "DELETE" => return Ok(answer),
                    429 | 500.. => refusal(call.method, &answer),
                    _ => return Err(refusal(call.method, &answer)),
                },
                Ok(Err(error)) => io::Error::other(format!("no response from the store: {error}")),
                Err(_) => io::Error::other("no response from the store within two minutes"),
            };
            sleep(pauses.next().ok_or(error)?).await;
        }
    }

    fn request(&self, call: &Call<'_>) -> io::Result<Request<http_body_util::Full<Bytes>>> {
        let BucketSettings { url, prefix, region, key_id, secret, .. } = &self.settings;
        // Prefixes and names have no characters that need an escape.
        let path = match call.name {
            Some(name) => format!("{}{prefix}{name}", url.path()),
            None => url.path().to_owned(),
        };
        let (time, payload) = (compact_time(host::now().unix_secs()), hex::encode(&sha256(&call.body)));
        let mut headers = vec![("host", url.authority()), ("x-amz-content-sha256", &payload), ("x-amz-date", &time)];
        headers.extend(call.range.as_deref().map(|range| ("range", range)));
        let query = signature::query(call.query);
        let signed = Signed { method: call.method, path: &path, query: &query, headers: &headers };
        let mark = if query.is_empty() { "" } else { "?" };
        let mut request = Request::builder()
            .method(call.method)
            .uri(format!("{}://{}{path}{mark}{query}", url.scheme(), url.authority()))
            .header(AUTHORIZATION, signed.authorization(region, key_id, secret.expose()));
        if matches!(call.method, "PUT" | "POST") {
            request = request.header(CONTENT_LENGTH, call.body.len());
        }
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        request.body(call.body.clone().into()).map_err(io::Error::other)
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.settings.url, self.settings.prefix)
    }
}
