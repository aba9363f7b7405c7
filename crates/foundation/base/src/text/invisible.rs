//! Characters that readers cannot see, or that change the direction of text. They make different names look the same.

use icu_normalizer::properties::CanonicalCombiningClassMapBorrowed;

/// Zero width non-joiner.
const ZWNJ: char = '\u{200c}';

/// Zero width joiner.
const ZWJ: char = '\u{200d}';

/// Canonical combining class of viramas.
const VIRAMA: u8 = 9;

/// Returns the first invisible character of `text`. Joiners are accepted where they change the shape of letters, as in
/// Persian and Indic names (compare RFC 5892 appendix A.1 and A.2).
pub fn find(text: &str) -> Option<char> {
    let is_hidden = |(at, c): &(usize, char)| match *c {
        ZWNJ | ZWJ => {
            !text.split_at_checked(*at).is_some_and(|(before, rest)| shapes_letters(before, *c, rest.chars().nth(1)))
        }
        c => is_invisible(c),
    };
    text.char_indices().find(is_hidden).map(|(_, c)| c)
}

/// Whether `joiner` has a visible effect between the text `before` and the character `next`.
fn shapes_letters(before: &str, joiner: char, next: Option<char>) -> bool {
    let class = |c: char| CanonicalCombiningClassMapBorrowed::new().get_u8(c);
    let is_virama = |c: Option<char>| c.is_some_and(|c| class(c) == VIRAMA);
    // Vowel marks do not affect joining.
    let letter = before.chars().rfind(|c| class(*c) == 0);
    let breaks_join = joiner == ZWNJ && letter.is_some_and(joins_next) && next.is_some_and(is_arabic_letter);
    is_virama(before.chars().next_back()) || is_virama(next) || breaks_join
}

fn is_arabic_letter(c: char) -> bool {
    matches!(c, '\u{620}'..='\u{6ff}' | '\u{750}'..='\u{77f}' | '\u{8a0}'..='\u{8c8}') && c.is_alphabetic()
}

/// Whether `c` is an Arabic letter that joins the next one: all but hamza, alef, dal, reh, waw and teh marbuta.
fn joins_next(c: char) -> bool {
    is_arabic_letter(c)
        && !matches!(c,
            '\u{621}'..='\u{625}' | '\u{627}' | '\u{629}' | '\u{62f}'..='\u{632}' | '\u{648}' | '\u{671}'..='\u{677}'
            | '\u{688}'..='\u{699}' | '\u{6c0}' | '\u{6c3}'..='\u{6cb}' | '\u{6cd}' | '\u{6cf}' | '\u{6d2}'..='\u{6d5}')
}

/// Whether `c` is a default ignorable code point (Unicode Standard Annex 44), which includes all direction controls, or
/// another character that is displayed as nothing or as a space. The spaces of Latin and East Asian text are visible.
fn is_invisible(c: char) -> bool {
    let is_ignorable = matches!(c,
        '\u{ad}' | '\u{34f}' | '\u{61c}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{206f}' | '\u{3164}'
        | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fff8}' | '\u{1bca0}'..='\u{1bca3}'
        | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}');
    let is_blank = matches!(c, '\u{2800}' | '\u{fff9}'..='\u{fffc}' | '\u{13430}'..='\u{1343f}' | '\u{1d159}');
    is_ignorable || is_blank || c.is_whitespace() && !matches!(c, ' ' | '\u{3000}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn joiners_are_accepted_only_where_they_change_letters() {
        for name in ["علی\u{200c}رضا", "क्\u{200c}ष", "क्\u{200d}ष", "র\u{200d}্যাব"] {
            assert_eq!(find(name), None, "{name:?}");
        }
        for name in ["a\u{200c}b", "\u{200c}علی", "علی\u{200c}", "ر\u{200c}ضا", "ع\u{200d}لی", "علی\u{200c}\u{200c}رضا"]
        {
            assert!(find(name).is_some(), "{name:?}");
        }
    }
}
