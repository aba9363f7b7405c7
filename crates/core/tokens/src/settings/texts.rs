//! Display texts for clients and scopes on the consent page, in the form in which administrators configure them.
//!
//! | entry                   | meaning                             |
//! |-------------------------|-------------------------------------|
//! | `read`                  | displayed by its name               |
//! | `read\|Read things`     | displayed with this text            |
//! | `read\|en\|Read things` | text for users who read English     |
//! | `read\|`                | granted as usual, but not displayed |

use quorate_base::text::locales::Locales;
use std::sync::Arc;

/// Texts from one list, in its order.
#[derive(Clone, Debug, Default)]
pub struct Texts(Vec<Text>);

#[derive(Clone, Debug)]
struct Text {
    /// Scope to which the text belongs; empty if the text is the name of a client.
    name: Box<str>,
    /// Language; empty if the text is for all languages.
    locale: Box<str>,
    text: Box<str>,
}

impl Texts {
    /// Parses scopes with their texts.
    pub fn of_scopes(entries: &[impl AsRef<str>]) -> Self {
        let text = |entry: &str| {
            let (name, rest) = entry.split_once('|')?;
            Some(Text::new(name, rest))
        };
        Self(entries.iter().map(AsRef::<str>::as_ref).filter_map(text).collect())
    }

    /// Parses names of a client: `Name` or `en|Name`.
    pub fn of_names(entries: &[impl AsRef<str>]) -> Self {
        Self(
            entries
                .iter()
                .map(AsRef::<str>::as_ref)
                .filter(|entry| !entry.is_empty())
                .map(|entry| Text::new("", entry))
                .collect(),
        )
    }

    /// Parses web addresses: `url` or `url|en`. Other addresses are left out, because browsers could run them.
    pub fn of_links(entries: &[impl AsRef<str>]) -> Self {
        let links = entries
            .iter()
            .map(AsRef::<str>::as_ref)
            .filter(|entry| entry.starts_with("https://") || entry.starts_with("http://"));
        let links = links.map(|entry| entry.split_once('|').unwrap_or((entry, "")));
        Self(links.map(|(url, locale)| Text { name: "".into(), locale: locale.into(), text: url.into() }).collect())
    }

    /// Returns the text for `name` in the best language. An empty text means "do not display"; `None` means that there
    /// is no text.
    pub fn find(&self, name: &str, locales: &Locales) -> Option<&str> {
        let own = self.0.iter().filter(|text| *text.name == *name);
        locales.choose(&own.map(|text| (&*text.locale, &*text.text)).collect::<Vec<_>>())
    }
}

impl Text {
    fn new(name: &str, configured: &str) -> Self {
        let (locale, text) = configured.split_once('|').unwrap_or(("", configured));
        Self { name: name.into(), locale: locale.into(), text: text.trim().into() }
    }
}

/// Returns the part of an entry before the first `|`.
pub(super) fn entry_name(entry: &str) -> &str {
    entry.split('|').next().unwrap_or_default()
}

/// Extracts the names from entries of the form `name|locale|text`, without duplicates.
pub fn scope_names(entries: &[Box<str>]) -> Vec<Arc<str>> {
    let mut names: Vec<Arc<str>> = Vec::new();
    for name in entries.iter().map(|entry| entry_name(entry)) {
        if !name.is_empty() && !names.iter().any(|known| **known == *name) {
            names.push(name.into());
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_shown_as_administrators_write_them() {
        let texts =
            Texts::of_scopes(&["read|en|Read things", "read|de|Dinge lesen", "write|Write things", "profile|", "bare"]);
        let find = |name: &str, locale: &str| texts.find(name, &Locales::parse("", Some(locale))).map(str::to_owned);
        for (name, locale, text) in [
            ("read", "de-AT", Some("Dinge lesen")),
            ("read", "fr", Some("Read things")),
            ("write", "de", Some("Write things")),
            ("profile", "de", Some("")),
            ("bare", "de", None),
            ("nobody", "de", None),
        ] {
            assert_eq!(find(name, locale).as_deref(), text, "{name} {locale}");
        }
    }
}
