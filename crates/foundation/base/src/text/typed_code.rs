//! One-time codes as people type them.

/// The digit zero of the Arabic-Indic, Persian, Devanagari, Bengali, Thai and full-width digits.
const ZEROS: [char; 6] = ['\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{e50}', '\u{ff10}'];

/// Returns a code with ASCII digits, and without the spaces and hyphens between its groups.
pub fn normal(typed: &str) -> String {
    let ascii = |c: char| {
        let digit = |zero: &char| char::from_digit(u32::from(c).checked_sub(u32::from(*zero))?, 10);
        ZEROS.iter().find_map(digit).unwrap_or(c)
    };
    typed.chars().filter(|c| !c.is_whitespace() && *c != '-').map(ascii).collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn digits_of_other_scripts_count() {
        for typed in ["019 287", "٠١٩-٢٨٧", "۰۱۹۲۸۷", "０１９\u{3000}２８７"] {
            assert_eq!(super::normal(typed), "019287");
        }
        assert_eq!(super::normal("A\u{66a}"), "A\u{66a}");
    }
}
