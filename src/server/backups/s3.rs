//! Objects in a bucket of an S3-compatible store. No request carries more than one piece, so memory does not grow with
//! a backup, and a request that fails is cheap to repeat.

mod transport;

use super::place::{PIECE, Pieces};
use crate::server::config::backups::BucketSettings;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::{
    GetOptions, MultipartUpload, ObjectStore, ObjectStoreExt, RetryConfig,
    aws::{AmazonS3, AmazonS3Builder},
    list::{PaginatedListOptions, PaginatedListStore},
    path::Path,
};
use quorate_outbound::web_client::Egress;
use std::{fmt, io};
use transport::Transport;

const RETRIES: usize = 3;
const MAX_FILES: usize = 200_000;
const MAX_PAGES: usize = 4000;

/// Limit of S3 for one object.
const MAX_PARTS: usize = 10_000;

/// Bucket, with the prefix of the backups.
pub struct Bucket {
    settings: BucketSettings,
    store: AmazonS3,
    transport: Transport,
}

impl Bucket {
    /// Creates the client, which takes nothing from the environment by itself.
    pub fn new(settings: &BucketSettings, egress: Egress) -> io::Result<Self> {
        let transport = Transport::new(egress);
        let mut builder = AmazonS3Builder::new()
            .with_bucket_name(&settings.name)
            .with_region(&settings.region)
            // The URL names the bucket, in its host or its path.
            .with_virtual_hosted_style_request(true)
            .with_endpoint(settings.url.as_str().trim_end_matches('/'))
            // Not every store has DeleteObjects.
            .with_disable_bulk_delete(true)
            .with_retry(RetryConfig { max_retries: RETRIES, ..RetryConfig::default() })
            .with_http_connector(transport.clone());
        for (key, value) in &settings.options {
            builder = builder.with_config(key.to_lowercase().parse().map_err(io::Error::other)?, value.expose());
        }
        Ok(Self { settings: settings.clone(), store: builder.build().map_err(io::Error::other)?, transport })
    }

    fn path(&self, name: &str) -> Path {
        format!("{}{name}", self.settings.prefix).into()
    }

    fn checked<T>(&self, result: object_store::Result<T>) -> io::Result<T> {
        result.map_err(|error| self.transport.explain(&error))
    }

    /// Returns the names that start with `prefix`, each with the size in bytes.
    pub async fn list(&self, prefix: &str) -> io::Result<Vec<(String, u64)>> {
        let (prefix, mut names, mut options) = (self.path(prefix), Vec::new(), PaginatedListOptions::default());
        for _ in 0..MAX_PAGES {
            let page = self.checked(self.store.list_paginated(Some(prefix.as_ref()), options.clone()).await)?;
            for object in &page.result.objects {
                let name = object.location.as_ref().strip_prefix(&self.settings.prefix);
                names.extend(name.map(|name| (name.to_owned(), object.size)));
            }
            match page.page_token {
                _ if names.len() > MAX_FILES => break,
                None => return Ok(names),
                token => options.page_token = token,
            }
        }
        Err(io::Error::other(format!("the backup location has more than {MAX_FILES} files: remove old backups")))
    }

    /// Writes an object. It appears complete, or not at all.
    pub async fn write(&self, name: &str, mut pieces: Pieces<'_>) -> io::Result<()> {
        let (path, first) = (self.path(name), pieces.try_next().await?.unwrap_or_default());
        let Some(second) = pieces.try_next().await? else {
            return self.checked(self.store.put(&path, first.into()).await).map(drop);
        };
        let mut upload = self.checked(self.store.put_multipart(&path).await)?;
        let uploaded =
            self.upload(&mut *upload, stream::iter([Ok(first), Ok(second)]).chain(pieces).boxed_local()).await;
        if uploaded.is_err() {
            // The first error is the one to report.
            drop(self.checked(upload.abort().await));
        }
        uploaded
    }

    async fn upload(&self, upload: &mut dyn MultipartUpload, mut pieces: Pieces<'_>) -> io::Result<()> {
        for _ in 0..MAX_PARTS {
            match pieces.try_next().await? {
                Some(piece) => self.checked(upload.put_part(piece.into()).await)?,
                None => return self.checked(upload.complete().await).map(drop),
            }
        }
        Err(io::Error::other("the backup is too large for one object: use a folder"))
    }

    /// Reads an object in ranges.
    pub fn read(&self, name: &str) -> Pieces<'_> {
        let next = move |rest: Option<(Path, u64)>| async move {
            let Some((path, from)) = rest else { return Ok(None) };
            let options = GetOptions { range: Some((from..from + PIECE as u64).into()), ..GetOptions::default() };
            let response = self.checked(self.store.get_opts(&path, options).await)?;
            let (end, size) = (response.range.end, response.meta.size);
            if size > (2 * MAX_PARTS * PIECE) as u64 {
                return Err(io::Error::other("the object is larger than any backup"));
            }
            Ok(Some((self.checked(response.bytes().await)?, (end < size).then_some((path, end)))))
        };
        stream::try_unfold(Some((self.path(name), 0)), next).boxed_local()
    }

    /// Deletes an object, if it exists.
    pub async fn remove(&self, name: &str) -> io::Result<()> {
        match self.store.delete(&self.path(name)).await {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            result => self.checked(result),
        }
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.settings.url, self.settings.prefix)
    }
}
