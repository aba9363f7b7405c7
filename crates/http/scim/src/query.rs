//! Paging (RFC 7644 §3.4.2.4), and the choice of attributes in a response (§3.9).

use crate::{
    error::{Error, Result},
    filter::{Filter, Path},
    schema::Attribute,
    values::{elements, is_empty, member},
};
use quorate_crest::{Object, Params};
use serde_json::{Value, json};

/// Maximum number of resources on a page.
pub const MAX_COUNT: usize = 1000;

/// Number of resources on a page unless the client says otherwise.
const DEFAULT_COUNT: usize = 100;

/// Number of values in lists, such as members, after which a page ends early.
const MAX_ELEMENTS: usize = 50_000;

/// The parameters `attributes` and `excludedAttributes`. Unknown names in them select nothing.
#[derive(Clone, Default)]
pub struct Projection {
    included: Vec<String>,
    excluded: Vec<String>,
}

/// Removes from `object` what the `paths` do not name, or with `is_excluding` what they name.
fn select(object: &mut Object, paths: &[&[&Attribute]], is_excluding: bool) {
    object.retain(|name, value| {
        let below = paths.iter().filter_map(|path| path.split_first()).filter(|(first, _)| first.name == name);
        let below: Vec<_> = below.map(|(_, rest)| rest).collect();
        if below.is_empty() || below.iter().any(|rest| rest.is_empty()) {
            return below.is_empty() == is_excluding;
        }
        let inner = match &mut *value {
            Value::Array(elements) => elements.as_mut_slice(),
            single => std::slice::from_mut(single),
        };
        inner.iter_mut().filter_map(Value::as_object_mut).for_each(|inner| select(inner, &below, is_excluding));
        !elements(value).iter().all(is_empty)
    });
}

impl Projection {
    fn new(get: impl Fn(&str) -> Option<Value>) -> Self {
        let names = |parameter| {
            let given = get(parameter).unwrap_or_default();
            let names = elements(&given).iter().filter_map(Value::as_str).flat_map(|text| text.split(','));
            names.map(str::trim).filter(|name| !name.is_empty()).take(200).map(str::to_owned).collect()
        };
        Self { included: names("attributes"), excluded: names("excludedAttributes") }
    }

    pub fn of_params(params: &Params) -> Self {
        Self::new(|name| params.get(name).map(Value::from))
    }

    /// Whether the request has neither parameter.
    pub const fn is_default(&self) -> bool {
        self.included.is_empty() && self.excluded.is_empty()
    }

    fn paths(schema: &Attribute, names: &[String]) -> Vec<Path> {
        names.iter().filter_map(|name| schema.resolve(name)).collect()
    }

    /// Whether the response may have some of an attribute.
    pub fn includes(&self, schema: &Attribute, name: &str) -> bool {
        let is_named = |path: &Path| path.first().is_some_and(|first| first.name == name);
        (self.included.is_empty() || Self::paths(schema, &self.included).iter().any(is_named))
            && !Self::paths(schema, &self.excluded).iter().any(|path| path.len() == 1 && is_named(path))
    }

    /// Returns a resource as the response has it.
    pub fn apply(&self, schema: &Attribute, mut resource: Object) -> Object {
        let id = resource.remove("id");
        for (names, is_excluding) in [(&self.included, false), (&self.excluded, true)] {
            if !names.is_empty() {
                let paths = Self::paths(schema, names);
                select(&mut resource, &paths.iter().map(Vec::as_slice).collect::<Vec<_>>(), is_excluding);
            }
        }
        let extensions = schema.members().iter().filter(|it| it.is_extension() && resource.contains_key(it.name));
        let schemas = [schema].into_iter().chain(extensions).map(|it| it.name).collect();
        resource.insert("schemas".into(), schemas);
        resource.extend(id.map(|id| ("id".to_owned(), id)));
        resource
    }
}

/// A request for a list.
pub struct Query {
    filter: Option<String>,
    /// Number of resources before the page.
    offset: usize,
    count: usize,
    pub projection: Projection,
}

impl Query {
    fn new(get: impl Fn(&str) -> Option<Value>) -> Result<Self> {
        // A negative number counts as 0.
        let number = |name: &str, default: usize| match get(name).filter(|given| !is_empty(given)) {
            None => Ok(default),
            Some(given) => match given.as_i64().or_else(|| given.as_str()?.parse().ok()) {
                Some(number) => Ok(usize::try_from(number).unwrap_or_default()),
                None => Err(Error::new(400, format!("{name} must be an integer."))),
            },
        };
        let filter = get("filter").filter(|filter| !filter.is_null());
        Ok(Self {
            filter: filter.map(|filter| filter.as_str().unwrap_or_default().to_owned()),
            offset: number("startIndex", 1)?.saturating_sub(1),
            count: number("count", DEFAULT_COUNT)?.min(MAX_COUNT),
            projection: Projection::new(get),
        })
    }

    pub fn of_params(params: &Params) -> Result<Self> {
        Self::new(|name| params.get(name).map(Value::from))
    }

    pub fn of_body(body: &Object) -> Result<Self> {
        Self::new(|name| member(body, name).cloned())
    }

    /// Parses the filter for resources of a schema.
    pub fn filter(&self, schema: &Attribute) -> Result<Option<Filter>> {
        self.filter.as_ref().map(|text| Filter::parse(schema, text)).transpose()
    }
}

/// Returns the body of a list.
pub fn list_response(total: usize, start_index: usize, resources: Vec<Value>) -> Value {
    let mut body = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:ListResponse"],
        "totalResults": total,
        "startIndex": start_index,
        "itemsPerPage": resources.len(),
    });
    body["Resources"] = resources.into();
    body
}

/// Counts the results of a query, and keeps those of its page.
pub struct Page<'q> {
    pub query: &'q Query,
    total: usize,
    elements: usize,
    resources: Vec<Value>,
}

impl<'q> Page<'q> {
    pub const fn new(query: &'q Query) -> Self {
        Self { query, total: 0, elements: 0, resources: Vec::new() }
    }

    /// Adds a result, which is read only if it is on the page.
    pub fn add(&mut self, schema: &Attribute, read: impl FnOnce() -> Option<Object>) {
        self.total += 1;
        if self.total > self.query.offset
            && self.resources.len() < self.query.count
            && self.elements < MAX_ELEMENTS
            && let Some(resource) = read()
        {
            self.elements += resource.values().map(|value| elements(value).len()).sum::<usize>();
            self.resources.push(self.query.projection.apply(schema, resource).into());
        }
    }

    pub fn finish(self) -> Value {
        list_response(self.total, self.query.offset + 1, self.resources)
    }
}
