//! Search in the audit files of this node, newest events first. There is no index, so recording costs nothing more; a
//! search reads the files backwards, and stops when its page is full or its time is up.

use super::{Audit, Topic, files::Directory};
use crate::state::principal::{escaped, user_id};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{
    fs::File,
    io,
    os::unix::fs::FileExt,
    time::{Duration, Instant},
};

/// Number of events in a page.
const PAGE: usize = 50;

/// Time for the files of one topic.
const BUDGET: Duration = Duration::from_secs(1);

/// Bytes that are read at once.
const CHUNK: u64 = 256 << 10;

/// Size from which an event is returned without `before` and `after`, in bytes.
const LARGE: usize = 64 << 10;

/// Conditions that events must meet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct TrailSearch {
    /// Path of the realm. Events without one belong to the top-level realm.
    pub realm: String,
    /// Names of the topics; empty for all.
    pub topics: Vec<String>,
    /// Id of the changed object: its `objectId`, or only its name.
    pub object: Option<String>,
    /// Name of the user who acted, tried to sign in, or owns the session.
    pub person: Option<String>,
    /// Id of the request.
    pub transaction_id: Option<String>,
    /// Result of a login.
    pub result: Option<String>,
    /// Earliest time, in the format of events.
    pub from: Option<String>,
    /// Latest time, in the format of events.
    pub to: Option<String>,
    /// End of the previous page.
    pub cursor: Option<String>,
}

/// Result of a search.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct TrailPage {
    /// Events, newest first.
    pub events: Vec<Value>,
    /// Whether events may be missing: time was up, or there are no readable files.
    pub is_partial: bool,
}

fn text<'e>(event: &'e Value, name: &str) -> &'e str {
    event[name].as_str().unwrap_or_default()
}

/// Returns the key by which the events of all nodes are ordered.
fn position(event: &Value) -> String {
    let id = text(event, "_id");
    let (process, number) = id.rsplit_once('-').unwrap_or((id, ""));
    format!("{} {process} {number:0>20}", text(event, "timestamp"))
}

/// Whether a universal id belongs to a name.
fn is_id_of(id: &str, name: &str) -> bool {
    user_id(id).starts_with(&format!("id={},", escaped(&user_id(name))))
}

impl TrailPage {
    /// Sorts the events and keeps one page. Returns the cursor for the next page if this one is full.
    pub fn cut(&mut self) -> Option<String> {
        self.events.sort_by_cached_key(|event| std::cmp::Reverse(position(event)));
        self.events.dedup(); // a file that is rotated during a search is read twice
        self.events.truncate(PAGE);
        self.events.get(PAGE - 1).map(position)
    }
}

impl TrailSearch {
    fn selects(&self, event: &Value) -> bool {
        let (object, at) = (text(event, "objectId"), text(event, "timestamp"));
        let is_object = |name: &str| object == name || object.ends_with(&format!("/{name}")) || is_id_of(object, name);
        let is_person = |name: &str| {
            is_id_of(text(event, "userId"), name)
                || is_id_of(text(event, "runAs"), name)
                || event["principal"][0].as_str().is_some_and(|typed| user_id(typed) == user_id(name))
        };
        event["realm"].as_str().unwrap_or("/") == self.realm
            && self.object.as_deref().is_none_or(is_object)
            && self.person.as_deref().is_none_or(is_person)
            && self.transaction_id.as_deref().is_none_or(|id| id == text(event, "transactionId"))
            && self.result.as_deref().is_none_or(|result| result == text(event, "result"))
            && self.from.as_deref().is_none_or(|from| from <= at)
            && self.to.as_deref().is_none_or(|to| at <= to)
            && self.cursor.as_deref().is_none_or(|cursor| position(event).as_str() < cursor)
    }

    /// Returns words in lower case that every selected line contains. Looking for them is much cheaper than parsing.
    fn words(&self) -> Vec<String> {
        let given = [&self.object, &self.person, &self.transaction_id, &self.result].into_iter().flatten();
        let words = given.filter(|text| text.is_ascii()).flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
        words.map(str::to_ascii_lowercase).collect()
    }

    /// Adds the newest selected events of a topic to `page`.
    fn scan(&self, directory: &Directory, topic: Topic, page: &mut TrailPage) -> io::Result<()> {
        let (deadline, words, mut count) = (Instant::now() + BUDGET, self.words(), 0);
        let mut take = |line: &[u8]| {
            let lower = String::from_utf8_lossy(line).to_ascii_lowercase();
            if words.iter().all(|word| lower.contains(word.as_str()))
                && let Ok(mut event) = serde_json::from_slice::<Value>(line)
                && self.selects(&event)
            {
                if let Some(members) = event.as_object_mut().filter(|_| line.len() > LARGE) {
                    members.retain(|name, _| name != "before" && name != "after");
                }
                page.events.push(event);
                count += 1;
            }
            // More than a page, because concurrent requests are not recorded in the exact order of their times.
            count < 2 * PAGE
        };
        for number in 0..=directory.max_files {
            let file = match File::open(directory.file(topic, number)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            if !backwards(&file, deadline, &mut take)? {
                break;
            }
        }
        Ok(())
    }
}

/// Passes the lines of a file to `take`, the last one first, while it returns true. Returns whether all were taken.
fn backwards(file: &File, deadline: Instant, take: &mut dyn FnMut(&[u8]) -> bool) -> io::Result<bool> {
    let (mut end, mut rest) = (file.metadata()?.len(), Vec::<u8>::new());
    while end > 0 {
        if Instant::now() > deadline {
            return Err(io::ErrorKind::TimedOut.into());
        }
        let start = end.saturating_sub(CHUNK);
        let mut chunk = vec![0_u8; (end - start) as usize];
        file.read_exact_at(&mut chunk, start)?;
        chunk.append(&mut rest);
        let mut lines = chunk.split(|byte| *byte == b'\n');
        if start > 0 {
            rest = lines.next().unwrap_or_default().to_vec();
        }
        for line in lines.rev() {
            if !take(line) {
                return Ok(false);
            }
        }
        end = start;
    }
    Ok(true)
}

impl Audit {
    /// Searches the files of this node. Blocks.
    pub fn search(&self, search: &TrailSearch) -> TrailPage {
        let mut page = TrailPage { events: Vec::new(), is_partial: true };
        let Some(topics) = self.topics() else { return page };
        let Some(directory) = &topics.settings.directory else { return page };
        // A change that was just acknowledged may still be in the queue.
        topics.queue.settle(Duration::from_millis(200));
        page.is_partial = false;
        for topic in Topic::ALL {
            let is_wanted = search.topics.is_empty() || search.topics.iter().any(|name| name == topic.name());
            if is_wanted && search.scan(directory, topic, &mut page).is_err() {
                page.is_partial = true;
            }
        }
        page.cut();
        page
    }
}
