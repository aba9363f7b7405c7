//! Times in responses.

use quorate_app::audit::topic::timestamp;
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

// Milliseconds since 1970, written as in RFC 3339. A doc comment would become the description of each such field.
#[derive(Clone, Copy, JsonSchema)]
#[schemars(inline, extend("format" = "date-time"))]
pub struct Time(#[schemars(with = "String")] pub u64);

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&timestamp(self.0.cast_signed()))
    }
}
