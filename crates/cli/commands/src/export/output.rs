//! Output of an export: one file with everything, or one file per object in frodo's directory structure. Objects are
//! written as they arrive, so that an export need not fit into memory. A file gets its final name when it is complete.

use super::distinct_paths::DistinctPaths;
use crate::transfer::{Kind, Realm, realm_key};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::text::percent;
use quorate_crest::Object;
use quorate_crypto::secrets::sha256;
use serde_json::{Value, json};
use std::{
    fs,
    io::{self, BufWriter, Stdout, Write},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
    sync::mpsc::Sender,
};
use tempfile::NamedTempFile;

/// Error for a file that cannot be written.
#[derive(Debug, thiserror::Error)]
#[error("{}: {source}", path.display())]
pub struct Unwritable {
    path: PathBuf,
    source: io::Error,
}

/// Destination of the exported objects.
pub struct Output {
    form: Form,
    path: PathBuf,
    count: usize,
}

enum Form {
    /// One JSON object with everything.
    Whole(Json<Target>),
    /// One file per object.
    Separate { meta: Value, realm: PathBuf, paths: DistinctPaths },
}

enum Target {
    Stdout(Stdout),
    /// Temporary file until it is complete. Only its owner can read it.
    File(NamedTempFile),
    Channel(Sender<Vec<u8>>),
}

impl Write for Target {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::Stdout(out) => out.write(bytes),
            Self::File(file) => file.write(bytes),
            Self::Channel(sender) => sender.send(bytes.to_vec()).map(|()| bytes.len()).map_err(io::Error::other),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::Stdout(out) => out.flush(),
            Self::File(file) => file.flush(),
            Self::Channel(_) => Ok(()),
        }
    }
}

impl Output {
    /// Starts the output with `meta` and the objects that belong to no realm, by kind and id. Without a path, writes to
    /// standard output.
    ///
    /// # Errors
    /// See [`Unwritable`].
    pub fn begin(path: Option<&Path>, meta: &Value, global: &Object) -> Result<Self, Unwritable> {
        let path = path.unwrap_or(Path::new("-")).to_owned();
        let begun = match path.extension().is_some_and(|extension| extension == "json") || path == Path::new("-") {
            true => whole(&path, meta, global),
            false => separate(&path, meta, global),
        };
        Self::of(begun, path, global)
    }

    /// Begins one file whose pieces are sent to a channel.
    pub fn to_channel(sender: Sender<Vec<u8>>, meta: &Value, global: &Object) -> Result<Self, Unwritable> {
        Self::of(opened(Target::Channel(sender), meta, global), PathBuf::new(), global)
    }

    fn of(begun: io::Result<Form>, path: PathBuf, global: &Object) -> Result<Self, Unwritable> {
        match begun {
            Ok(form) => {
                let count = global.values().filter_map(Value::as_object).map(Object::len).sum();
                Ok(Self { form, path, count })
            }
            Err(source) => Err(Unwritable { path, source }),
        }
    }

    fn note<T>(&self, done: io::Result<T>) -> Result<T, Unwritable> {
        done.map_err(|source| Unwritable { path: self.path.clone(), source })
    }

    /// Starts a realm; the following objects belong to it.
    ///
    /// # Errors
    /// See [`Unwritable`].
    pub fn realm(&mut self, name: &Realm) -> Result<(), Unwritable> {
        let key = realm_key(name);
        let done = match &mut self.form {
            Form::Whole(json) => json.up_to(2).and_then(|()| json.open(&key)),
            Form::Separate { realm, .. } => {
                *realm = self.path.join("realm").join(file_name(&key));
                Ok(())
            }
        };
        self.note(done)
    }

    /// Writes an object of a kind with several objects. Objects of the same kind must follow each other.
    ///
    /// # Errors
    /// See [`Unwritable`].
    pub fn object(&mut self, kind: &Kind, id: &str, object: &Object) -> Result<(), Unwritable> {
        let done = match &mut self.form {
            Form::Whole(json) => json.within(3, kind.member).and_then(|()| json.put(id, object)),
            Form::Separate { meta, realm, paths } => {
                let file = json!({"meta": meta, kind.member: {id: object}});
                let path = paths.claim(&realm.join(kind.file), &file_name(id), kind.file, (kind.member, id));
                path.and_then(|path| write(&path, &file))
            }
        };
        self.count += 1;
        self.note(done)
    }

    /// Writes the object of a kind with only one object.
    ///
    /// # Errors
    /// See [`Unwritable`].
    pub fn only(&mut self, kind: &Kind, object: &Object) -> Result<(), Unwritable> {
        let done = match &mut self.form {
            Form::Whole(json) => json.up_to(3).and_then(|()| json.put(kind.member, object)),
            Form::Separate { meta, realm, .. } => {
                write(&realm.join(format!("{}.json", kind.file)), &json!({"meta": meta, kind.member: object}))
            }
        };
        self.count += 1;
        self.note(done)
    }

    /// Completes the output; returns the number of objects.
    ///
    /// # Errors
    /// See [`Unwritable`].
    pub fn end(self) -> Result<usize, Unwritable> {
        let Self { form, path, count } = self;
        let done = match form {
            Form::Separate { .. } => Ok(()),
            Form::Whole(json) => json.end().and_then(|target| match target {
                Target::Stdout(_) | Target::Channel(_) => Ok(()),
                Target::File(file) => file.persist(&path).map(drop).map_err(|error| error.error),
            }),
        };
        done.map(|()| count).map_err(|source| Unwritable { path, source })
    }
}

fn whole(path: &Path, meta: &Value, global: &Object) -> io::Result<Form> {
    let target = match path == Path::new("-") {
        true => Target::Stdout(io::stdout()),
        false => Target::File(NamedTempFile::new_in(directory_of(path)?)?),
    };
    opened(target, meta, global)
}

fn opened(target: Target, meta: &Value, global: &Object) -> io::Result<Form> {
    let mut json = Json::begin(target)?;
    json.put("meta", meta)?;
    json.put("global", global)?;
    json.open("realm")?;
    Ok(Form::Whole(json))
}

fn separate(path: &Path, meta: &Value, global: &Object) -> io::Result<Form> {
    let mut paths = DistinctPaths::default();
    for (member, objects) in global {
        for (id, object) in objects.as_object().into_iter().flatten() {
            let name = match object.get("name").and_then(Value::as_str).filter(|_| member == "realm") {
                Some(realm) => realm.replace('/', "root"),
                None => id.clone(),
            };
            let file = json!({"meta": meta, member: {id.clone(): object}});
            let directory = path.join("global").join(member);
            write(&paths.claim(&directory, &file_name(&name), member, (member, id))?, &file)?;
        }
    }
    Ok(Form::Separate { meta: meta.clone(), realm: path.to_owned(), paths })
}

/// Returns the directory of a file; creates it if necessary.
fn directory_of(path: &Path) -> io::Result<&Path> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    fs::DirBuilder::new().recursive(true).mode(0o700).create(parent)?;
    Ok(parent)
}

/// Writes a file that only its owner can read.
fn write(path: &Path, value: &Value) -> io::Result<()> {
    let mut file = NamedTempFile::new_in(directory_of(path)?)?;
    serde_json::to_writer_pretty(BufWriter::new(&mut file), value)?;
    file.write_all(b"\n")?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

/// Converts an id to a file name: no separators, no leading dot, limited length.
fn file_name(id: &str) -> String {
    let encoded = percent::encode(id);
    let safe = if encoded.starts_with('.') { format!("%2E{}", encoded.get(1..).unwrap_or_default()) } else { encoded };
    match safe.len() > 160 {
        true => {
            let digest = URL_SAFE_NO_PAD.encode(sha256(id.as_bytes()));
            format!("{}-{digest}", safe.get(..120).unwrap_or_default())
        }
        false => safe,
    }
}

/// JSON object that is written member by member.
struct Json<W: Write> {
    out: BufWriter<W>,
    /// Names of the open objects, and whether they already have a member.
    open: Vec<(String, bool)>,
}

impl<W: Write> Json<W> {
    fn begin(out: W) -> io::Result<Self> {
        let mut out = BufWriter::new(out);
        out.write_all(b"{")?;
        Ok(Self { out, open: vec![(String::new(), false)] })
    }

    fn line(&mut self) -> io::Result<()> {
        write!(self.out, "\n{}", "  ".repeat(self.open.len()))
    }

    fn name(&mut self, name: &str) -> io::Result<()> {
        let has_members = self.open.last_mut().is_some_and(|(_, has)| std::mem::replace(has, true));
        if has_members {
            self.out.write_all(b",")?;
        }
        self.line()?;
        serde_json::to_writer(&mut self.out, name)?;
        self.out.write_all(b": ")
    }

    /// Starts a member that is an object, and leaves it open.
    fn open(&mut self, name: &str) -> io::Result<()> {
        self.name(name)?;
        self.open.push((name.to_owned(), false));
        self.out.write_all(b"{")
    }

    /// Writes a complete member.
    fn put(&mut self, name: &str, value: &impl serde::Serialize) -> io::Result<()> {
        self.name(name)?;
        let text = serde_json::to_string_pretty(value)?;
        let indented = format!("\n{}", "  ".repeat(self.open.len()));
        // Line breaks in strings are escaped, so only those between members are replaced.
        self.out.write_all(text.replace('\n', &indented).as_bytes())
    }

    /// Closes objects until only `depth` are open.
    fn up_to(&mut self, depth: usize) -> io::Result<()> {
        while self.open.len() > depth {
            let has_members = self.open.pop().is_some_and(|(_, has)| has);
            if has_members {
                self.line()?;
            }
            self.out.write_all(b"}")?;
        }
        Ok(())
    }

    /// Makes `name` the open object at `depth`.
    fn within(&mut self, depth: usize, name: &str) -> io::Result<()> {
        if self.open.get(depth).is_some_and(|(open, _)| open == name) {
            return Ok(());
        }
        self.up_to(depth)?;
        self.open(name)
    }

    fn end(mut self) -> io::Result<W> {
        self.up_to(0)?;
        self.out.write_all(b"\n")?;
        self.out.into_inner().map_err(io::IntoInnerError::into_error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_become_names_of_files() {
        for (id, name) in [("web", "web"), ("a/b c", "a%2Fb%20c"), ("..", "%2E."), ("Zoë", "Zo%C3%AB")] {
            assert_eq!(file_name(id), name);
        }
        let (one, other) = (file_name(&"x".repeat(300)), file_name(&"x".repeat(301)));
        assert!(one != other && one.len() < 200, "{one}");
    }

    #[test]
    fn what_is_written_piece_by_piece_is_what_is_written_at_once() {
        let policy = json!({"name": "p\n", "list": [1, {"a": null}]});
        let mut json = Json::begin(Vec::new()).expect("written");
        json.put("meta", &json!({"a": 1})).expect("written");
        json.open("realm").expect("written");
        for realm in ["root", "root-alpha"] {
            json.up_to(2).and_then(|()| json.open(realm)).expect("written");
            json.up_to(3).and_then(|()| json.put("authentication", &json!({"b": 2}))).expect("written");
            for id in ["p", "q"] {
                json.within(3, "policy").and_then(|()| json.put(id, &policy)).expect("written");
            }
        }
        json.up_to(2).and_then(|()| json.open("root-empty")).expect("written");
        let text = String::from_utf8(json.end().expect("written")).expect("text");
        let realm = json!({"authentication": {"b": 2}, "policy": {"p": policy, "q": policy}});
        let whole = json!({"meta": {"a": 1}, "realm": {"root": realm, "root-alpha": realm, "root-empty": {}}});
        assert_eq!(text, format!("{}\n", serde_json::to_string_pretty(&whole).expect("text")));
    }

    #[test]
    fn a_file_that_is_not_whole_does_not_replace_another() {
        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("all.json");
        fs::write(&path, "old").expect("written");
        let begin = || Output::begin(Some(&path), &json!({}), &Object::new()).expect("begins");
        let mut output = begin();
        output.realm(&"/".to_owned()).expect("written");
        drop(output);
        assert_eq!(fs::read_to_string(&path).expect("a file"), "old");
        assert_eq!(begin().end().expect("whole"), 0);
        assert!(fs::read_to_string(&path).expect("a file").contains("\"realm\""));
        assert_eq!(fs::read_dir(directory.path()).expect("a directory").count(), 1, "nothing stays behind");
    }
}
