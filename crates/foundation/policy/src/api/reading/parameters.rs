//! The value that a handler gets for a parameter of its route.
//!
//! Servers combine their ways of reading a path freely, so these are not tried one by one. A parameter has a value only
//! if none of them can change it:
//!
//! | it has no value if                                            | example for `/users/{user}/*`                 |
//! |---------------------------------------------------------------|-----------------------------------------------|
//! | some servers ignore or decode more of its segment than others | `/users/ada;x/`, `/users/ada./`, `%2561da`    |
//! | it depends on whether an encoded slash separates segments     | `/users/ada%2Fbob/`                           |
//! | it moves when servers drop a segment                          | `/;x/ada/bob/` for `/{version}/{user}/*`      |
//! | routers can split its segment in different ways               | `/a-b-c` for `/{tenant}-{id}`                 |
//!
//! What happens in other segments does not matter: `/users/ada/files/a;v=2` has the value `ada`.

use super::path::{self, fully_decoded, loose_name};
use crate::api::{
    GatewaySettings, Pattern, fold_case,
    pattern::{Position, Segment},
};
use quorate_base::text::percent;
use smallvec::SmallVec;
use std::{borrow::Cow, ops::Range};

/// Returns the value of a parameter in a raw path that reaches the route of `pattern` in some reading.
pub(super) fn value<'p>(
    pattern: &Pattern,
    name: &str,
    raw: &'p str,
    settings: &GatewaySettings,
) -> Option<Cow<'p, str>> {
    let whole = Segments::of(raw, settings);
    if !raw.contains("%2F") && !raw.contains("%2f") {
        return whole.value(pattern, name);
    }

    if whole.raw.iter().any(|raw| whole.may_lose_slash(raw)) {
        return None;
    }

    let separated = raw.replace("%2F", "/").replace("%2f", "/");
    let split = Segments::of(&separated, settings);
    let of_whole = whole.may_match(pattern).then(|| whole.value(pattern, name));
    let of_split = split.may_match(pattern).then(|| split.value(pattern, name));

    let value = agreed([of_whole, of_split].into_iter().flatten())?;
    Some(Cow::Owned(value.into_owned()))
}

/// Returns the value if there is at least one, and all are the same.
pub(super) fn agreed<'p>(mut values: impl Iterator<Item = Option<Cow<'p, str>>>) -> Option<Cow<'p, str>> {
    let first = values.next()??;
    values.all(|other| other.as_deref() == Some(&*first)).then_some(first)
}

/// A raw path, split at its slashes.
struct Segments<'p> {
    /// The path without its first slash and without a final one.
    text: &'p str,
    raw: SmallVec<[&'p str; 16]>,
    has_final_slash: bool,
    allows_encoded_delimiters: bool,
}

impl<'p> Segments<'p> {
    fn of(path: &'p str, settings: &GatewaySettings) -> Self {
        let relative = path.strip_prefix('/').unwrap_or(path);
        let text = relative.strip_suffix('/').unwrap_or(relative);

        Self {
            text,
            raw: text.split('/').collect(),
            has_final_slash: text.len() < relative.len(),
            allows_encoded_delimiters: settings.allows_encoded_delimiters,
        }
    }

    fn value(&self, pattern: &Pattern, name: &str) -> Option<Cow<'p, str>> {
        agreed(pattern.positions(name).map(|position| self.value_at(pattern, position)))
    }

    fn value_at(&self, pattern: &Pattern, Position { segment, number }: Position) -> Option<Cow<'p, str>> {
        let last = self.index_for(pattern, segment)?;
        let is_multi_segment = pattern.multi_segment == Some(segment) && number == 0;
        let first = if is_multi_segment { segment } else { last };

        // Some routers make a final slash part of the value, and others drop it.
        let takes_final_slash = is_multi_segment && self.has_final_slash && pattern.takes_rest();
        if takes_final_slash || !self.raw[first..=last].iter().all(|raw| self.is_read_alike(raw)) {
            return None;
        }

        let own = decoded(self.raw[last])?;
        let range = pattern.segments[segment].locate(number, &own, pattern.is_open_at(segment))?;
        if first == last {
            return Some(part(own, range));
        }

        let all = decoded(self.joined(first, last))?;
        let end = all.len() - own.len() + range.end;
        Some(part(all, 0..end))
    }

    /// Returns the index of the segment that meets this one of the pattern; `None` if that depends on the server.
    /// From `{+name}` on, segments are counted from the end.
    fn index_for(&self, pattern: &Pattern, segment: usize) -> Option<usize> {
        if pattern.multi_segment.is_none_or(|at| segment < at) {
            return self.raw.get(..=segment)?.iter().all(|raw| self.is_kept(raw)).then_some(segment);
        }

        let surplus = self.raw.len().checked_sub(named(pattern).len())?;
        let is_fixed = self.raw.iter().all(|raw| self.is_kept(raw) && !self.may_end_path(raw));
        is_fixed.then_some(segment + surplus)
    }

    /// Whether some server that splits the path in this way could take it for one of the pattern. If in doubt, it could.
    fn may_match(&self, pattern: &Pattern) -> bool {
        let named = named(pattern);
        let until_end = self.raw.iter().take_while(|raw| !self.may_end_path(raw));
        let fewest = until_end.filter(|raw| self.is_kept(raw)).count();

        let has_fixed_length = !pattern.is_open && pattern.multi_segment.is_none();
        let needed = pattern.parent_depth().unwrap_or(named.len());
        if self.raw.len() < needed || (has_fixed_length && fewest > named.len()) {
            return false;
        }

        let head = named.iter().take(pattern.multi_segment.unwrap_or(named.len())).enumerate();
        let mut certain = head.zip(&self.raw).take_while(|(_, raw)| self.is_kept(raw));
        certain.all(|((index, own), raw)| match own.literal() {
            Some(text) if !pattern.is_open_at(index) => {
                fold_case(loose_name(text)).eq(fold_case(loose_name(&fully_decoded(raw))))
            }
            _ => true,
        })
    }

    /// Returns the raw text from one segment to another.
    fn joined(&self, first: usize, last: usize) -> &'p str {
        let start_of = |index: usize| self.raw[..index].iter().map(|raw| raw.len() + 1).sum::<usize>();
        &self.text[start_of(first)..start_of(last) + self.raw[last].len()]
    }

    /// Whether every server sees a segment here.
    fn is_kept(&self, raw: &str) -> bool {
        !loose_name(&fully_decoded(&self.masked(raw))).is_empty()
    }

    /// Whether some server ignores what follows this segment.
    fn may_end_path(&self, raw: &str) -> bool {
        fully_decoded(&self.masked(raw)).contains(['?', '#'])
    }

    /// Whether a segment has an encoded slash in a part that some servers ignore. Those split it only at its others.
    fn may_lose_slash(&self, raw: &str) -> bool {
        fully_decoded(&self.masked(raw)).split_once([';', '?', '#']).is_some_and(|(_, ignored)| ignored.contains('/'))
    }

    /// Whether the most lenient server sees the segment as one does that only decodes it.
    fn is_read_alike(&self, raw: &str) -> bool {
        let raw = self.masked(raw);
        decoded(&raw).is_some_and(|once| *once == *loose_name(&fully_decoded(&raw)))
    }

    /// Hides the delimiters that the API takes for ordinary characters.
    fn masked<'s>(&self, raw: &'s str) -> Cow<'s, str> {
        path::masked(raw, self.allows_encoded_delimiters)
    }
}

/// Returns the segments of a pattern without the empty one after a final slash.
fn named(pattern: &Pattern) -> &[Segment] {
    match pattern.segments.split_last() {
        Some((last, others)) if last.literal() == Some("") => others,
        _ => &pattern.segments[..],
    }
}

fn decoded(raw: &str) -> Option<Cow<'_, str>> {
    if raw.contains('%') { percent::decode(raw).map(Cow::Owned) } else { Some(Cow::Borrowed(raw)) }
}

fn part(text: Cow<'_, str>, range: Range<usize>) -> Cow<'_, str> {
    match text {
        Cow::Borrowed(text) => Cow::Borrowed(&text[range]),
        Cow::Owned(text) if range.len() == text.len() => Cow::Owned(text),
        Cow::Owned(text) => Cow::Owned(text[range].to_owned()),
    }
}
