//! QR codes as vector graphics (ISO/IEC 18004), drawn by the server so that no secret goes to a service.

use qrcode::{Color, QrCode};
use std::fmt::Write;

/// Light border that readers need, in modules.
const QUIET: usize = 4;

/// A drawing for `<path>`.
#[derive(Debug, PartialEq)]
pub struct Code {
    /// Length of a side, with the border.
    pub size: usize,
    /// Outline of the dark modules.
    pub path: String,
}

/// Draws `text`; `None` if it is too long.
pub fn code(text: &str) -> Option<Code> {
    let code = QrCode::new(text).ok()?;
    let width = code.width();
    let mut path = String::new();
    for (y, row) in code.to_colors().chunks(width).enumerate() {
        for (x, _) in row.iter().enumerate().filter(|(_, color)| **color == Color::Dark) {
            // Writing to a string cannot fail.
            let _ = write!(path, "M{} {}h1v1h-1z", x + QUIET, y + QUIET);
        }
    }
    Some(Code { size: width + 2 * QUIET, path })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_has_its_three_corners() {
        let code = code("otpauth://totp/a:b?secret=GEZDGNBV").expect("fits");
        let far = code.size - QUIET - 7;
        for corner in [(QUIET, QUIET), (far, QUIET), (QUIET, far)] {
            assert!(code.path.contains(&format!("M{} {}h", corner.0, corner.1)), "{corner:?}");
        }
        assert!(code.path.chars().all(|c| c.is_ascii_digit() || "Mhvz- ".contains(c)));
    }
}
