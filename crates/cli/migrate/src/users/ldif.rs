//! Directory entries in LDIF (RFC 2849), as `export-ldif`, `slapcat` and `ldapsearch` write them.

use super::{
    Group, Member, Record, Sink, UserOptions, account_state,
    fields::{Fields, Target, folded},
    input::Input,
    malformed,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::state::links::ENTRY_IDENTIFIERS;
use quorate_authn::directory::imported::ImportedEntry;
use std::io::{self, BufRead, BufReader};

const PEOPLE: [&str; 7] =
    ["person", "organizationalperson", "inetorgperson", "inetuser", "posixaccount", "account", "user"];
const GROUPS: [&str; 5] = ["groupofnames", "groupofuniquenames", "groupofentries", "posixgroup", "group"];
const CONTAINERS: [&str; 6] = ["organizationalunit", "organization", "domain", "dcobject", "container", "country"];

struct Entry {
    line: u64,
    dn: String,
    attributes: Vec<(String, String)>,
}

pub(super) fn read(input: Input<'_>, options: &UserOptions, sink: &mut Sink<'_>) -> io::Result<()> {
    let size = input.size.clone();
    let (mut entry, mut unfolded, mut start) = (None, String::new(), 0);
    let (mut input, mut is_cut) = (BufReader::new(input), false);
    for line in 1.. {
        let mut text = String::new();
        let is_end = input.read_line(&mut text).map_err(|error| malformed(line, error))? == 0;
        is_cut |= !is_end && !text.ends_with('\n');
        text.truncate(text.trim_end_matches('\n').len());
        if let Some(rest) = text.strip_prefix(' ').filter(|_| !unfolded.is_empty()) {
            unfolded.push_str(rest);
            continue;
        }
        if !unfolded.trim().is_empty() && !unfolded.starts_with('#') {
            add_line(&mut entry, &unfolded, start).map_err(|problem| malformed(start, problem))?;
        }
        let is_inside = entry.is_some();
        let record = match text.is_empty() {
            true => entry.take().and_then(|entry| entry.into_record(options)),
            false => entry.as_mut().and_then(|entry| entry.take_members(options)),
        };
        if text.is_empty() || record.is_some() {
            size.reset();
        }
        record.map_or(Ok(()), &mut *sink)?;
        if is_end && is_cut && is_inside {
            let why = format!("line {start} has no line break, so the file may be truncated: check the last entry");
            sink(Record::Skipped { object: "end of the file".into(), why })?;
        }
        if is_end {
            break;
        }
        (unfolded, start) = (text, line);
    }
    Ok(())
}

fn add_line(entry: &mut Option<Entry>, text: &str, line: u64) -> Result<(), &'static str> {
    let is_name = |name: &str| {
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.;=*".contains(&byte))
    };
    let (name, value) = text
        .split_once(':')
        .filter(|(name, _)| is_name(name))
        .ok_or("expected `attribute: value`; a continued line starts with a space")?;
    let value = match value.strip_prefix(':') {
        Some(encoded) => String::from_utf8_lossy(
            &STANDARD.decode(encoded.trim()).map_err(|_| "the value is not Base64, or is truncated")?,
        )
        .into_owned(),
        None if value.starts_with('<') => return Err("values from URLs are not read: export the value itself"),
        None => value.trim_start_matches(' ').to_owned(),
    };
    match (name.to_ascii_lowercase().as_str(), entry.as_mut()) {
        ("dn", None) => *entry = Some(Entry { line, dn: value, attributes: Vec::new() }),
        ("dn", Some(_)) => return Err("an empty line is missing before this entry"),
        ("changetype", _) if value.trim().eq_ignore_ascii_case("add") => {}
        ("changetype", _) => return Err("change records are not supported: export the entries"),
        (_, Some(entry)) => entry.attributes.push((name.to_owned(), value)),
        ("result", None) if !value.starts_with('0') => {
            return Err("the search ended with an error, so entries are missing: export them again");
        }
        ("version" | "search" | "result" | "control" | "pagedresults" | "ref", None) => {}
        (_, None) => return Err("an entry must start with `dn:`"),
    }
    Ok(())
}

impl Entry {
    fn values(&self, name: &str) -> impl Iterator<Item = &str> {
        self.attributes.iter().filter(move |(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value.trim())
    }

    fn is_one_of(&self, classes: &[&str]) -> bool {
        self.values("objectClass").any(|class| classes.iter().any(|known| known.eq_ignore_ascii_case(class)))
    }

    /// Returns the value of an attribute that is in the entry's RDN, or else the first.
    fn naming(&self, name: &str) -> Option<String> {
        let dn = self.dn.to_lowercase();
        let named = self.values(name).find(|value| dn.starts_with(&format!("{name}={},", value.to_lowercase())));
        named.or_else(|| self.values(name).next()).map(str::to_owned)
    }

    /// Returns a part of a large group, so that it is never in memory as a whole.
    fn take_members(&mut self, options: &UserOptions) -> Option<Record> {
        const PART: usize = 4096;
        if self.attributes.len() != PART || !self.is_one_of(&GROUPS) {
            return None;
        }
        let kept = vec![("objectClass".to_owned(), "group".to_owned()), ("cn".to_owned(), self.naming("cn")?)];
        Self { line: self.line, dn: self.dn.clone(), attributes: std::mem::replace(&mut self.attributes, kept) }
            .into_record(options)
    }

    /// Whether the entry has a class of people, or none at all, or is an account with a name and a password.
    fn is_person(&self, options: &UserOptions) -> bool {
        let has = |name: &str| self.values(name).next().is_some();
        let further: Vec<&str> = options.person_classes.iter().map(String::as_str).collect();
        let is_subclass = self.values("objectClass").any(|class| class.to_ascii_lowercase().ends_with("person"));
        let has_class = self.is_one_of(&PEOPLE) || self.is_one_of(&further) || is_subclass || !has("objectClass");
        (has_class || (has("uid") && has("userPassword"))) && !self.is_one_of(&["computer"])
    }

    fn into_record(self, options: &UserOptions) -> Option<Record> {
        if self.is_one_of(&GROUPS) {
            Some(Record::Group(self.into_group(options)))
        } else if self.is_person(options) {
            Some(Record::User(self.into_fields(options)))
        } else if self.is_one_of(&CONTAINERS) {
            None
        } else {
            Some(Record::Skipped {
                object: format!("entry {}", self.dn),
                why: format!("line {}: it is neither a person nor a static group (see --person-class)", self.line),
            })
        }
    }

    fn into_fields(mut self, options: &UserOptions) -> Fields {
        let uid = self.naming("uid");
        // The first `uid` becomes the user name.
        self.attributes.sort_by_key(|(name, value)| !(name.eq_ignore_ascii_case("uid") && Some(value) == uid.as_ref()));
        let mut fields = Fields::at(format!("line {}", self.line));
        if let Some(day) = account_state::shadow_end(|name| self.values(name).next()) {
            fields.push("shadowExpire;shadowInactive", day.to_string());
        }
        // FreeIPA keeps future and former users in containers of their own, and 389 DS marks deleted entries.
        if self.dn.to_lowercase().replace(", ", ",").contains(",cn=accounts,cn=provisioning,")
            || self.is_one_of(&["nsTombstone"])
        {
            fields.push("deleted", "true");
        }
        // `objectGUID` is binary, and was read as text.
        let identifier = |name: &str| Some((name.to_owned(), self.values(name).next()?.to_owned()));
        let is_read = |name: &&str| *name != "objectGUID" && !options.mappings.contains(&(folded(name), String::new()));
        let id = ENTRY_IDENTIFIERS.into_iter().filter(is_read).find_map(identifier);
        fields.entry = Some(ImportedEntry { id, dn: Some(self.dn.clone()), is_federated: false });
        fields.dn = Some(self.dn);
        // Directories enable an account by removing an attribute.
        fields.push("enabled", "true");
        for (name, value) in self.attributes {
            match name.to_ascii_lowercase().as_str() {
                "memberof" | "ismemberof" => fields.member_of.push(value),
                _ => fields.push(&name, value),
            }
        }
        fields
    }

    fn into_group(self, options: &UserOptions) -> Group {
        let mut group = Group { name: self.naming("cn").unwrap_or_default(), origin: self.dn, ..Group::default() };
        let mut dropped = std::collections::BTreeSet::new();
        for (name, value) in self.attributes.into_iter().filter(|(_, value)| !value.is_empty()) {
            match name.to_ascii_lowercase().as_str() {
                "member" | "uniquemember" => group.members.push(Member::Dn(value)),
                "memberuid" => group.members.push(Member::Name(value)),
                "description" if group.description.is_none() => group.description = Some(value),
                "cn" => {}
                _ => dropped.extend((Target::of(&name, options) != Target::Ignored).then_some(name)),
            }
        }
        group
            .notes
            .extend((!dropped.is_empty()).then(|| format!("not imported: {}", Vec::from_iter(dropped).join(", "))));
        group
    }
}
