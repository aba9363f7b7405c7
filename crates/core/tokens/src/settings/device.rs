//! Settings of the provider for device authorization (RFC 8628).

use super::config::provider::DeviceConfig;
use quorate_base::host;
use quorate_raft::{DurationMs, limits::MAX_CODE_SECS};

/// Shortest and longest user code, in characters.
const LENGTHS: std::ops::RangeInclusive<usize> = 6..=64;

/// Settings for device and user codes: the provider's `deviceCodeConfig`.
#[derive(Clone, Debug)]
pub struct DeviceSettings {
    /// Length of user codes.
    length: usize,
    /// Characters of user codes.
    characters: Box<[char]>,
    /// Lifetime of both codes.
    pub ttl: DurationMs,
    /// Shortest time between two polls.
    pub interval: DurationMs,
    /// Address that the device shows; `None` for this server's own.
    pub verification_url: Option<Box<str>>,
    /// Address to which people are sent at the end.
    pub completion_url: Option<Box<str>>,
}

impl DeviceSettings {
    /// A set of characters that is too small to be safe is replaced by the default.
    pub(super) fn compile(config: &DeviceConfig) -> Self {
        let mut characters: Vec<char> = config.device_user_code_character_set.chars().collect();
        characters.retain(|c| c.is_ascii_alphanumeric());
        characters.sort_unstable();
        characters.dedup();
        if characters.len() < 8 {
            characters = DeviceConfig::device_user_code_character_set().default_value().chars().collect();
        }
        Self {
            length: config.device_user_code_length.clamp(*LENGTHS.start(), *LENGTHS.end()),
            characters: characters.into(),
            ttl: DurationMs::from_secs(config.device_code_lifetime.clamp(1, MAX_CODE_SECS)),
            interval: DurationMs::from_secs(config.device_poll_interval.min(60)),
            verification_url: config.verification_url.clone(),
            completion_url: config.completion_url.clone(),
        }
    }

    /// Returns a random user code. All are equally likely.
    pub fn user_code(&self) -> String {
        let count = self.characters.len();
        let fair = 256 - 256 % count;
        let random = std::iter::repeat_with(host::random::<32>).flatten().map(usize::from);
        random
            .filter(|byte| *byte < fair)
            .filter_map(|byte| self.characters.get(byte % count))
            .take(self.length)
            .collect()
    }

    /// Returns what a person has typed in the form in which codes are shown: without spaces and dashes, and in the case
    /// of the characters if they have only one.
    pub fn normalize(&self, typed: &str) -> String {
        let typed: String = typed.chars().filter(|c| !c.is_whitespace() && !matches!(c, '-' | '_' | '.')).collect();
        let has = |is: fn(&char) -> bool| self.characters.iter().any(is);
        match (has(char::is_ascii_lowercase), has(char::is_ascii_uppercase)) {
            (false, true) => typed.to_uppercase(),
            (true, false) => typed.to_lowercase(),
            _ => typed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::settings::SettingsGroup;
    use serde_json::json;

    #[test]
    fn codes_are_shown_and_typed_in_one_form() {
        let rules = |config: serde_json::Value| DeviceSettings::compile(&DeviceConfig::of_section(&config));
        let standard = rules(json!({}));
        let code = standard.user_code();
        let characters = DeviceConfig::default().device_user_code_character_set;
        assert!(code.len() == 8 && code.chars().all(|c| characters.contains(c)), "{code}");
        assert_eq!(standard.normalize(" abC-2 3"), "abC23");
        let capitals =
            rules(json!({ "deviceUserCodeCharacterSet": "BCDFGHJKLMNPQRSTVWXZ", "deviceUserCodeLength": 9 }));
        assert_eq!(capitals.normalize("wdjb-mjht"), "WDJBMJHT");
        assert_eq!(capitals.user_code().len(), 9);
        let careless = rules(json!({ "deviceUserCodeCharacterSet": "aab", "deviceUserCodeLength": 1 }));
        assert_eq!(careless.user_code().len(), 6);
        assert!(careless.characters.len() > 20);
    }
}
