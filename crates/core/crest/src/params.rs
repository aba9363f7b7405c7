//! Query parameters. Names that begin with `_` are case-insensitive. All parameters except `_fields` can have only one
//! value.

use crate::error::Error;
use std::borrow::Cow;

/// Decoded parameters of a request.
#[derive(Clone, Debug, Default)]
pub struct Params(Vec<(Cow<'static, str>, String)>);

/// Largest number of parameters in a request.
const MAX_PARAMS: usize = 64;

/// Reserved names in AM's spelling, which error messages use.
const RESERVED: [&str; 14] = [
    "_fields",
    "_prettyPrint",
    "_mimeType",
    "_action",
    "_queryFilter",
    "_queryId",
    "_queryExpression",
    "_pageSize",
    "_pagedResultsOffset",
    "_pagedResultsCookie",
    "_totalPagedResultsPolicy",
    "_sortKeys",
    "_api",
    "_crestapi",
];

impl Params {
    /// Decodes a query string.
    ///
    /// # Errors
    /// 400 if a parameter other than `_fields` is repeated, or if there are too many parameters.
    pub fn parse(query: &str) -> Result<Self, Error> {
        let mut params: Vec<(Cow<'static, str>, String)> = Vec::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            if params.len() == MAX_PARAMS {
                return Err(Error::bad_request(format!("A request has at most {MAX_PARAMS} parameters")));
            }
            let reserved = RESERVED.iter().find(|reserved| reserved.eq_ignore_ascii_case(&name));
            let name = reserved.map_or_else(|| Cow::Owned(name.into_owned()), |reserved| Cow::Borrowed(*reserved));
            if name != "_fields" && params.iter().any(|(known, _)| *known == name) {
                return Err(Error::bad_request(match &*name {
                    "_mimeType" => "Only one mime type value allowed".to_owned(),
                    _ => format!("Multiple values provided for the single-valued request parameter '{name}'"),
                }));
            }
            params.push((name, value.into_owned()));
        }
        Ok(Self(params))
    }

    /// Returns the value of a parameter.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Returns names and values of all parameters.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, value.as_str()))
    }

    /// Keeps the parameters for whose name and value `keep` returns `true`.
    pub fn retain(&mut self, keep: impl Fn(&str, &str) -> bool) {
        self.0.retain(|(name, value)| keep(name, value));
    }

    /// Returns all values of a parameter.
    pub fn all<'p>(&'p self, name: &'p str) -> impl Iterator<Item = &'p str> {
        self.0.iter().filter(move |(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Whether a parameter is present, with or without a value.
    pub fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_names_ignore_case_and_others_do_not() {
        let params = Params::parse("_QUERYFILTER=true&realm=%2Fa&Realm=b&_fields=a&_FIELDS=b").expect("parses");
        assert_eq!(params.get("_queryFilter"), Some("true"));
        assert_eq!((params.get("realm"), params.get("Realm")), (Some("/a"), Some("b")));
        assert_eq!(params.all("_fields").collect::<Vec<_>>(), ["a", "b"]);
    }

    /// Neither the first nor the last value is used.
    #[test]
    fn a_repeated_parameter_is_refused() {
        for (query, name) in [
            ("_prettyPrint=true&_prettyprint=true", "_prettyPrint"),
            ("_action=a&_action=b", "_action"),
            ("realm=a&realm=a", "realm"),
        ] {
            let text = format!("Multiple values provided for the single-valued request parameter '{name}'");
            assert_eq!(Params::parse(query).expect_err(query), Error::bad_request(text));
        }
    }
}
