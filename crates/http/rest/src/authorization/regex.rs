//! Regular expressions in query filters. They support what existing tools send, including look-ahead, and their running
//! time is limited for any input.
//!
//! | behaviour                                     | code                                      |
//! |-----------------------------------------------|-------------------------------------------|
//! | value and operand are converted to lower case | [`Regex::of_operand`], [`Regex::matches`] |
//! | `*` becomes `.*?`, at the end `.*`            | [`Regex::of_operand`]                     |
//! | the whole value must match; look-ahead works  | [`Regex::of_operand`]                     |
//! | an invalid pattern is 400                     | [`Invalid`]                               |
//! | backtracking is limited                       | `BACKTRACKS`, [`BUDGET`]                  |

use fancy_regex::RegexBuilder;

/// Maximum length of an operand, in bytes.
const MAX_OPERAND: usize = 1024;
/// Maximum size of a compiled pattern, in bytes.
const MAX_PROGRAM: usize = 1 << 20;
/// Maximum number of backtracking steps of one match. Patterns without look-around do not backtrack.
const BACKTRACKS: usize = 2_000;
/// Maximum amount of text that the patterns of one query are matched against, in bytes.
pub const BUDGET: usize = 4_000_000;

/// Error for an operand that is not a supported regular expression.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Invalid;

/// Compiled pattern.
#[derive(Debug)]
pub struct Regex(fancy_regex::Regex);

impl Regex {
    /// Compiles the operand of a filter and translates `*`.
    ///
    /// # Errors
    /// [`Invalid`]
    pub fn of_operand(operand: &str) -> Result<Self, Invalid> {
        let operand = operand.to_lowercase();
        if operand.len() > MAX_OPERAND {
            return Err(Invalid);
        }
        let mut pattern = String::with_capacity(operand.len() * 2);
        for (at, c) in operand.char_indices() {
            match c {
                '*' if at + 1 == operand.len() => pattern.push_str(".*"),
                '*' => pattern.push_str(".*?"),
                c => pattern.push(c),
            }
        }
        // Compile the plain pattern first: `a)(b` is invalid, but would be valid inside the parentheses below.
        compile(&pattern)?;
        compile(&format!("\\A(?:{pattern})\\z")).map(Self)
    }

    /// Whether the pattern matches all of `text`, ignoring letter case. Reduces `budget` by the length of `text`.
    /// Returns `None` if the budget or the limit of backtracking is exceeded.
    pub fn matches(&self, text: &str, budget: &mut usize) -> Option<bool> {
        *budget = budget.checked_sub(text.len() + 1)?;
        self.0.is_match(&text.to_lowercase()).ok()
    }
}

fn compile(pattern: &str) -> Result<fancy_regex::Regex, Invalid> {
    let mut builder = RegexBuilder::new(pattern);
    builder.backtrack_limit(BACKTRACKS).delegate_size_limit(MAX_PROGRAM);
    builder.build().map_err(|_| Invalid)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn fits(operand: &str, text: &str) -> bool {
        Regex::of_operand(operand).expect(operand).matches(text, &mut BUDGET.clone()).expect("within the budget")
    }

    /// Covers AM's rules and the two filters that existing tools send.
    #[test]
    fn operands_of_the_reference() {
        for (operand, yes, no) in [
            ("^(?!sunAMDelegationService$).*", "warehouse sunAMDelegationServices", "sunAMDelegationService"),
            ("^(?!Delegation Service$).*", "Delegation|Delegation Services", "delegation service"),
            ("Warehouse API", "Warehouse API|warehouse api", "Warehouse API 2|Warehouse"),
            ("a.b", "axb|a.b|AXB", "ab|axxb"),
            ("a\\.b", "a.b", "axb"),
            ("a*", "a|ab|abc", "b|ba"),
            ("*a", "a|ba", "ab"),
            // A client's own `.*` becomes `..*`, so it needs at least one character.
            ("a.*", "ab|abc", "a"),
            ("\\S", " ", "x"),
            ("*", "|x|x y", "x\ny"),
            ("(cat|dog)s?", "cat|dogs", "cow|catdog"),
            ("[a-c]{2,3}", "ab|abc", "a|abcd|xy"),
            ("[^a-c]+", "xyz", "xaz|"),
            ("x(?=y)y", "xy", "x|xz"),
            ("(?:ab)+", "ab|abab", "aba|"),
            ("a{2}|b", "aa|b", "a|ab"),
        ] {
            for text in yes.split('|') {
                assert!(fits(operand, text), "{operand} fits {text:?}");
            }
            for text in no.split('|') {
                assert!(!fits(operand, text), "{operand} does not fit {text:?}");
            }
        }
        assert!(fits("^(?!(a|b)$)..*", "ab") && !fits("^(?!(a|b)$)..*", "b"));
    }

    #[test]
    fn what_is_no_pattern_is_refused() {
        for invalid in ["(", ")", "a(b", "[a", "[]", "?", "+a", "a{999999}", "\\", "[z-a]", "(?", "a)(b"] {
            assert_eq!(Regex::of_operand(invalid).map(|_| ()), Err(Invalid), "{invalid}");
        }
        assert!(Regex::of_operand(&"(".repeat(200)).is_err());
        assert!(Regex::of_operand(&format!("{}a{}", "(".repeat(100), ")".repeat(100))).is_err());
        assert!(Regex::of_operand("((((a{99}){99}){99}){99}).").is_err());
        assert!(Regex::of_operand(&"a".repeat(2000)).is_err());
    }

    /// Patterns that cause exponential backtracking in other engines stop early.
    #[test]
    fn time_is_bounded() {
        let text = "a".repeat(2000);
        for operand in ["(a+)+b", "(a|a)+b", "(a?){64}a{64}b", "(((a+)+)+)+$b", "^(?!(a+)+b).+"] {
            let mut budget = BUDGET;
            let fits = Regex::of_operand(operand).expect(operand).matches(&text, &mut budget);
            assert!(fits.is_none_or(|fits| fits == operand.starts_with("^(?!")), "{operand}");
        }
        let mut budget = 10;
        assert_eq!(Regex::of_operand("a+").expect("a pattern").matches(&text, &mut budget), None);
    }

    proptest! {
        /// Any input gives a result or an error within the budget.
        #[test]
        fn nothing_hangs_or_panics(operand in r"[ab.*+?(){}\[\]|^$\\!=:,0-9-]{0,24}", text in "[ab1 ]{0,40}") {
            if let Ok(regex) = Regex::of_operand(&operand) {
                regex.matches(&text, &mut BUDGET.clone());
            }
        }

        /// A word without special characters only matches itself.
        #[test]
        fn plain_words_are_compared(a in "[a-cA-C ]{1,6}", b in "[a-cA-C ]{1,6}") {
            prop_assert_eq!(fits(&a, &b), a.to_lowercase() == b.to_lowercase());
        }
    }
}
