//! The look of a realm's pages (service `pages`): name, logo, colours, links. There is no free CSS or HTML, which would let
//! whoever may write it read passwords.
//!
//! | attribute                                         | rule                                                         |
//! |---------------------------------------------------|--------------------------------------------------------------|
//! | `name`                                            | text                                                         |
//! | `logo`                                            | SVG or PNG as `data:` URL up to 20 KB; served by this server |
//! | `colour`, `darkColour`                            | `#rrggbb`, readable on light or dark pages (WCAG 1.4.3)      |
//! | `helpLink`, `privacyLink`, `termsLink`, `troubleLink` | web addresses                                            |
//! | `passwordResetJourney`, `registrationJourney`         | names of journeys                                        |
//! | `texts`                                           | `sign-in\|de\|Anmelden` or, for all languages, `sign-in\|Hello` |
//! | `clients`                                         | `shop\|colour\|#1d4f91`, also `darkColour` and `logo`          |

use crate::{i18n::Text, link::Href};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::{
    app::AppState,
    state::{layers::Layers, providers::StoredProvider},
};
use quorate_base::text::hex;
use quorate_crypto::secrets;
use quorate_raft::RealmPath;
use serde_json::Value;
use std::{collections::BTreeMap, fmt};

/// Id of the service.
pub const SERVICE: &str = "pages";

/// Id of the service with the same attributes that only previews show.
pub const DRAFT_SERVICE: &str = "pagesDraft";

/// One of the two looks of a realm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Edition {
    /// The one that people see.
    #[default]
    Live,
    /// The one that administrators try out.
    Draft,
}

impl Edition {
    fn settings(self, app: &AppState, realm: &RealmPath) -> Layers {
        Layers::of(app.views(), realm, if self == Self::Draft { DRAFT_SERVICE } else { SERVICE })
    }
}

/// Largest logo, bytes.
const MAX_LOGO_BYTES: usize = 20 << 10;

/// Longest text, bytes.
const MAX_TEXT_BYTES: usize = 1000;

/// Lowest contrast between text and its background (WCAG 2.2, 1.4.3).
const MIN_CONTRAST: f64 = 4.5;

/// Backgrounds of light and dark pages, as in `page.css`.
const LIGHT: Colour = Colour([0xff, 0xff, 0xff]);
const DARK: Colour = Colour([0x18, 0x20, 0x29]);

/// A colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Colour([u8; 3]);

impl Colour {
    /// Parses `#rrggbb`.
    fn parse(text: &str) -> Option<Self> {
        hex::decode(text.strip_prefix('#')?)?.try_into().ok().map(Self)
    }

    /// Returns the relative luminance (WCAG 2.2).
    fn luminance(self) -> f64 {
        let linear = |part: u8| {
            let part = f64::from(part) / 255.0;
            if part <= 0.04045 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) }
        };
        let [red, green, blue] = self.0.map(linear);
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }

    /// Returns the contrast ratio of two colours, from 1 to 21.
    fn contrast(self, other: Self) -> f64 {
        let (one, two) = (self.luminance(), other.luminance());
        (one.max(two) + 0.05) / (one.min(two) + 0.05)
    }

    /// Returns black or white, whichever reads better on this colour.
    fn ink(self) -> Self {
        let black = Self([0; 3]);
        if self.contrast(black) > self.contrast(LIGHT) { black } else { LIGHT }
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(out, "#{red:02x}{green:02x}{blue:02x}")
    }
}

/// Whether `text` is a colour that can be read on light pages.
pub fn is_colour(text: &str) -> bool {
    Colour::parse(text).is_some_and(|colour| colour.contrast(LIGHT) >= MIN_CONTRAST)
}

/// Whether `text` is a colour that can be read on dark pages.
pub fn is_dark_colour(text: &str) -> bool {
    Colour::parse(text).is_some_and(|colour| colour.contrast(DARK) >= MIN_CONTRAST)
}

/// Whether `text` is a logo: an SVG or PNG picture as `data:` URL.
pub fn is_logo(text: &str) -> bool {
    Logo::parse(text).is_some()
}

/// Whether `entry` is a text: its name in the catalogue, a language or none, and plain text.
pub fn is_text(entry: &str) -> bool {
    let text = OwnText::parse(entry);
    text.is_some_and(|text| {
        Text::find(text.name).is_some() && !text.text.is_empty() && text.text.len() <= MAX_TEXT_BYTES
    })
}

/// Whether `entry` is a setting for the pages of one client.
pub fn is_of_client(entry: &str) -> bool {
    let mut parts = entry.splitn(3, '|');
    match (parts.next(), parts.next(), parts.next()) {
        (Some(client), Some("colour"), Some(value)) => !client.is_empty() && is_colour(value),
        (Some(client), Some("darkColour"), Some(value)) => !client.is_empty() && is_dark_colour(value),
        (Some(client), Some("logo"), Some(value)) => !client.is_empty() && is_logo(value),
        _ => false,
    }
}

/// Text of a realm that replaces one of the catalogue.
struct OwnText<'t> {
    name: &'t str,
    /// Language; empty for all.
    locale: &'t str,
    text: &'t str,
}

impl<'t> OwnText<'t> {
    fn parse(entry: &'t str) -> Option<Self> {
        let (name, rest) = entry.split_once('|')?;
        let (locale, text) = rest.split_once('|').unwrap_or(("", rest));
        Some(Self { name, locale, text })
    }
}

/// A picture.
pub struct Logo {
    /// Its media type.
    pub media_type: &'static str,
    /// Its bytes.
    pub bytes: Vec<u8>,
}

impl Logo {
    fn parse(text: &str) -> Option<Self> {
        let types = [("data:image/svg+xml;base64,", "image/svg+xml"), ("data:image/png;base64,", "image/png")];
        let (data, media_type) = types.into_iter().find_map(|(start, kind)| Some((text.strip_prefix(start)?, kind)))?;
        let bytes = STANDARD.decode(data).ok().filter(|bytes| !bytes.is_empty() && bytes.len() <= MAX_LOGO_BYTES)?;
        Some(Self { media_type, bytes })
    }

    /// Returns the logo of a client, or else of the realm.
    pub fn of(app: &AppState, realm: &RealmPath, edition: Edition, client: Option<&str>) -> Option<Self> {
        let service = edition.settings(app, realm);
        let own = client.and_then(|client| of_client(&service, client, "logo"));
        Self::parse(own.or_else(|| service.value("", "logo")?.as_str())?)
    }
}

/// Returns the entries of a list.
fn entries<'s>(service: &'s Layers, name: &str) -> impl Iterator<Item = &'s str> {
    service.value("", name).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Returns a setting for the pages of one client.
fn of_client<'s>(service: &'s Layers, client: &str, setting: &str) -> Option<&'s str> {
    let value =
        |entry: &'s str| entry.strip_prefix(client)?.strip_prefix('|')?.strip_prefix(setting)?.strip_prefix('|');
    entries(service, "clients").find_map(value)
}

/// The look of a realm's pages.
#[derive(Default)]
pub struct PageTheme {
    /// Name of the company.
    pub name: Option<String>,
    /// Short name of the logo's content, if there is one. It stands in its address, so browsers may keep the picture.
    pub logo: Option<String>,
    /// Colour of links and buttons on light pages, and of the text on it.
    pub light: Option<(Colour, Colour)>,
    /// The same on dark pages.
    pub dark: Option<(Colour, Colour)>,
    /// Links below every page.
    pub links: Vec<(Text, Href)>,
    /// Address for people who cannot sign in.
    pub trouble: Option<Href>,
    /// Journeys that the login page offers, with the texts of their links.
    pub journeys: Vec<(Text, String)>,
    /// Identity providers that have a button on the login page.
    pub providers: Vec<ProviderButton>,
}

/// The button of an identity provider.
pub struct ProviderButton {
    /// Name of the provider.
    pub provider: String,
    /// Journey that it starts.
    pub journey: String,
    /// Its text.
    pub text: String,
}

impl ProviderButton {
    fn of(provider: &StoredProvider) -> Option<Self> {
        let (journey, text) = provider.button()?;

        Some(Self { provider: provider.name.clone(), journey: journey.to_owned(), text: text.to_owned() })
    }
}

impl PageTheme {
    /// Returns the look of `realm`, with the cluster's defaults and the settings for `client`.
    pub fn of(app: &AppState, realm: &RealmPath, edition: Edition, client: Option<&str>) -> Self {
        let service = edition.settings(app, realm);
        let text = |name: &str| service.value("", name).and_then(Value::as_str).filter(|text| !text.is_empty());
        let own = |name: &str| client.and_then(|client| of_client(&service, client, name)).or_else(|| text(name));
        let colour = |name: &str| own(name).and_then(Colour::parse).map(|colour| (colour, colour.ink()));
        let logo = own("logo").map(|logo| secrets::sha256(logo.as_bytes()));
        let journeys = [(Text::ForgotPassword, "passwordResetJourney"), (Text::CreateAccount, "registrationJourney")];
        let links = [(Text::Help, "helpLink"), (Text::Privacy, "privacyLink"), (Text::Terms, "termsLink")];
        Self {
            name: text("name").map(str::to_owned),
            logo: logo.map(|digest| URL_SAFE_NO_PAD.encode(digest.get(..6).unwrap_or_default())),
            light: colour("colour"),
            dark: colour("darkColour"),
            links: links.into_iter().filter_map(|(name, link)| Some((name, Href::new(text(link)?)))).collect(),
            trouble: text("troubleLink").map(Href::new),
            journeys: journeys.into_iter().filter_map(|(link, name)| Some((link, text(name)?.to_owned()))).collect(),
            providers: StoredProvider::all(app.views(), realm).iter().filter_map(ProviderButton::of).collect(),
        }
    }
}

/// Returns the realm's own texts in a language, by their names in the catalogue. One for this language goes before one
/// for all.
pub fn texts(app: &AppState, realm: &RealmPath, edition: Edition, language: &str) -> BTreeMap<String, String> {
    let service = edition.settings(app, realm);
    let all: Vec<OwnText<'_>> = entries(&service, "texts").filter_map(OwnText::parse).collect();
    let fitting = ["", language].into_iter().flat_map(|locale| all.iter().filter(move |text| text.locale == locale));
    fitting.map(|text| (text.name.to_owned(), text.text.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_colour_must_be_readable() {
        for (colour, light, dark) in [
            ("#1d4f91", true, false),
            ("#9CC2ff", false, true),
            ("#777777", false, false),
            ("#767676", true, false),
            ("1d4f91", false, false),
            ("#1d4f9", false, false),
            ("#+d4f91", false, false),
            ("red;}", false, false),
        ] {
            assert_eq!((is_colour(colour), is_dark_colour(colour)), (light, dark), "{colour}");
        }
        assert_eq!(Colour::parse("#9cc2ff").map(|colour| colour.ink().to_string()).as_deref(), Some("#000000"));
    }

    #[test]
    fn settings_of_clients_and_texts_are_checked_alike() {
        for (entry, fits) in [
            ("shop|colour|#1d4f91", true),
            ("shop|colour|#ffff00", false),
            ("shop|darkColour|#9cc2ff", true),
            ("shop|logo|data:image/svg+xml;base64,PHN2Zy8+", true),
            ("shop|style|x", false),
            ("|colour|#1d4f91", false),
        ] {
            assert_eq!(is_of_client(entry), fits, "{entry}");
        }
        for (entry, fits) in [
            ("sign-in|Hello", true),
            ("sign-in|de|Hallo", true),
            ("nothing|Hello", false),
            ("sign-in|", false),
            ("x", false),
        ] {
            assert_eq!(is_text(entry), fits, "{entry}");
        }
    }

    #[test]
    fn a_logo_is_a_small_picture() {
        assert!(is_logo("data:image/svg+xml;base64,PHN2Zy8+"));
        let large = format!("data:image/png;base64,{}", "AAAA".repeat(7000));
        for wrong in
            ["", "https://a.example/logo.png", "data:text/html;base64,PHN2Zy8+", "data:image/png;base64,", &large]
        {
            assert!(!is_logo(wrong), "{:.40}", wrong);
        }
    }
}
