//! The `traceparent` header of W3C Trace Context. The SDK's propagator is not used: it accepts IDs and flags of the wrong
//! length, and rewrites or drops `tracestate`.

use crate::text::hex::has_digits;
use opentelemetry::trace::{SpanContext, TraceFlags, TraceState};
use std::fmt;

/// Header that names the caller's span.
pub const TRACEPARENT: &str = "traceparent";
/// Header in which tracing systems keep data of their own.
pub const TRACESTATE: &str = "tracestate";

/// Span of a caller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Parent {
    /// ID of the trace.
    pub trace: u128,
    /// ID of the span.
    pub span: u64,
    /// Whether the caller records the trace.
    pub is_sampled: bool,
}

impl Parent {
    /// Parses the header. Of a later version, the fields of this one are read.
    pub fn parse(text: &str) -> Option<Self> {
        let mut fields = text.split('-');
        let mut number =
            |digits| u128::from_str_radix(fields.next().filter(|field| has_digits(field, digits))?, 16).ok();
        let (version, trace, span, flags) = (number(2)?, number(32)?, number(16)?, number(2)?);
        let is_valid = version != 0xff && trace != 0 && span != 0 && (version != 0 || fields.next().is_none());
        is_valid.then_some(Self { trace, span: u64::try_from(span).ok()?, is_sampled: flags & 1 == 1 })
    }

    /// Returns `None` for the context of a disabled span.
    pub(super) fn of(context: &SpanContext) -> Option<Self> {
        context.is_valid().then(|| Self {
            trace: u128::from_be_bytes(context.trace_id().to_bytes()),
            span: u64::from_be_bytes(context.span_id().to_bytes()),
            is_sampled: context.is_sampled(),
        })
    }

    pub(super) fn span_context(self, state: TraceState) -> SpanContext {
        let flags = TraceFlags::default().with_sampled(self.is_sampled);
        SpanContext::new(self.trace.into(), self.span.into(), flags, true, state)
    }
}

impl fmt::Display for Parent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{:032x}-{:016x}-{:02x}", self.trace, self.span, u8::from(self.is_sampled))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_well_formed_header_is_parsed() {
        let (trace, span) = ("0000000000000000000000000000a001", "00000000000000b2");
        let parent = |is_sampled| Some(Parent { trace: 0xa001, span: 0xb2, is_sampled });
        for (text, expected) in [
            (format!("00-{trace}-{span}-01"), parent(true)),
            (format!("00-{trace}-{span}-02"), parent(false)),
            (format!("01-{trace}-{span}-03-more"), parent(true)),
            (format!("00-{trace}-{span}-01-more"), None),
            (format!("01-{trace}-{span}-01.more"), None),
            (format!("ff-{trace}-{span}-01"), None),
            (format!("00-{}-{span}-01", trace.to_uppercase()), None),
            (format!("00-{}-{span}-01", "0".repeat(32)), None),
            (format!("00-{trace}-{}-01", "0".repeat(16)), None),
            (format!("00-{trace}-{span}-+1"), None),
            (format!("00-{trace}-{span}"), None),
            (String::new(), None),
        ] {
            assert_eq!(Parent::parse(&text), expected, "{text}");
        }
        assert_eq!(parent(true).expect("some").to_string(), format!("00-{trace}-{span}-01"));
    }
}
