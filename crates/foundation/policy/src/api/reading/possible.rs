//! Every route that some server could take a path for. This suits routes that only deny: their order means nothing, and
//! a request needs none of them.

use super::{
    RouteTable, Unroutable,
    path::{self, RequestPath},
    spelling::{self, Spelling},
};
use crate::api::RouteIndexes;

impl RouteTable<'_> {
    /// Returns the routes that match a raw path after a base path in any reading, whatever their methods are. An index can
    /// occur more than once.
    ///
    /// # Errors
    /// If servers disagree on the segments of the path.
    pub fn possible(self, raw: &str) -> Result<RouteIndexes, Unroutable> {
        if spelling::is_plain(raw) {
            return Ok(self.begin(raw).possible_matches(&RequestPath::parse(raw)?.decoded));
        }

        let starts = [Some(raw), path::before_semicolon(raw), path::before_encoded_semicolon(raw)];
        let mut found = RouteIndexes::new();

        for start in starts.into_iter().flatten() {
            self.add_possible(start, &mut found)?;
        }
        Ok(found)
    }

    /// Adds the matches at servers that read past a semicolon.
    fn add_possible(self, raw: &str, found: &mut RouteIndexes) -> Result<(), Unroutable> {
        let masked = path::masked(raw, self.settings.allows_encoded_delimiters);
        let with_slashes = self.settings.allows_encoded_slashes.then(|| path::both_readings(&masked)).flatten();
        let whole = RequestPath::parse(with_slashes.as_ref().map_or(&*masked, |(whole, _)| whole.as_str()))?;

        let reading = self.begin(raw);
        found.extend(reading.possible_matches(&whole.decoded));

        let spellings = Spelling::all_of(raw);
        if spellings.is_empty() {
            return Ok(());
        }

        for text in spellings.iter().flat_map(Spelling::texts) {
            found.extend(reading.possible_matches(text));
        }
        // The unmasked path counts too, so that no setting of the API removes a reading.
        for lenient in [whole.lenient(), path::lenient_path(&masked), path::lenient_path(raw)] {
            found.extend(self.matcher.lenient(&lenient));
        }
        Ok(())
    }
}
