//! Unicode normalization of texts that people type and that are compared later: names of users and groups, passwords.
//!
//! Depending on system and program, `ü` is typed as one character or as two (`u` and a combining mark). Such texts are
//! compared in normalization form C (Unicode Standard Annex 15).

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use std::borrow::Cow;
use zeroize::Zeroizing;

/// Converts to normalization form C: as few characters as possible.
pub fn composed(text: &str) -> Cow<'_, str> {
    ComposingNormalizerBorrowed::new_nfc().normalize(text)
}

/// Converts to normalization form KC: also full-width letters, ligatures and the like as ordinary ones.
pub fn compatible(text: &str) -> Cow<'_, str> {
    ComposingNormalizerBorrowed::new_nfkc().normalize(text)
}

/// Converts to normalization form D: accents as separate characters.
pub fn decomposed(text: &str) -> Cow<'_, str> {
    DecomposingNormalizerBorrowed::new_nfd().normalize(text)
}

/// Returns a password in the form to hash: normalization form C, with all spaces as ASCII spaces (RFC 8265 §4.2.2).
pub fn password(typed: &str) -> Zeroizing<String> {
    if typed.is_ascii() {
        return Zeroizing::new(typed.to_owned());
    }
    let is_space = |c: char| c.is_whitespace() && !c.is_control() && !matches!(c, '\u{2028}' | '\u{2029}');
    let spaced: Zeroizing<String> = Zeroizing::new(typed.chars().map(|c| if is_space(c) { ' ' } else { c }).collect());
    Zeroizing::new(composed(&spaced).into_owned())
}

/// Returns the forms in which a password may have been hashed, the current one first. Older versions hashed it as
/// typed.
pub fn passwords(typed: &str) -> Vec<Zeroizing<String>> {
    let mut forms = vec![password(typed)];
    if !typed.is_ascii() {
        for former in [typed, &composed(typed), &decomposed(typed)] {
            if forms.iter().all(|known| known.as_str() != former) {
                forms.push(Zeroizing::new(former.to_owned()));
            }
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_that_look_the_same_are_the_same() {
        for (typed, also) in [
            ("schl\u{fc}ssel", "schlu\u{308}ssel"),
            ("\u{c5}", "A\u{30a}"),
            ("\u{c5}", "\u{212b}"),
            ("\u{1ec7}", "e\u{323}\u{302}"),
            ("\u{1ec7}", "e\u{302}\u{323}"),
            ("\u{d55c}", "\u{1112}\u{1161}\u{11ab}"),
            ("a b", "a\u{a0}b"),
            ("a b", "a\u{3000}b"),
        ] {
            assert_eq!(password(typed), password(also), "{also:?}");
        }
        for (one, other) in [("u", "\u{fc}"), ("A", "a"), ("a\tb", "a b"), ("\u{fb01}", "fi"), ("\u{df}", "ss")] {
            assert_ne!(password(one), password(other), "{one} {other}");
        }
    }

    #[test]
    fn a_plain_password_has_one_form() {
        assert_eq!(passwords("correct horse").len(), 1);
        let forms = passwords("u\u{308}\u{a0}");
        let forms: Vec<&str> = forms.iter().map(|form| form.as_str()).collect();
        assert_eq!(forms, ["\u{fc} ", "u\u{308}\u{a0}", "\u{fc}\u{a0}"]);
    }
}
