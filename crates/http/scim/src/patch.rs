//! Operations of a PATCH (RFC 7644 §3.5.2), also in the forms of Entra ID and Okta.

use crate::{
    error::{Error, Result},
    filter::{Filter, Path},
    schema::{Attribute, Mutability},
    values::{self, elements, is_empty, member},
};
use quorate_crest::Object;
use serde_json::Value;

/// Maximum number of operations in a request.
pub const MAX_OPERATIONS: usize = 10_000;

/// Maximum number of elements in a list of a user.
pub const MAX_ELEMENTS: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    Add,
    Replace,
    Remove,
}

/// One operation on one attribute.
#[derive(Clone, Debug)]
pub struct Operation {
    pub verb: Verb,
    pub path: Path,
    /// Selects the elements of the list in `path`.
    pub filter: Option<Filter>,
    /// The value as it was sent.
    pub value: Value,
}

/// Parses `attribute`, `attribute.sub`, `list[filter]` or `list[filter].sub`; `None` for an unknown attribute.
pub fn target(schema: &Attribute, text: &str) -> Result<Option<(Path, Option<Filter>)>> {
    let invalid = || Error::invalid("invalidPath", format!("{text} is no path."));
    let resolve = |name: &str| match name.contains(|c: char| c.is_whitespace() || "[]\"".contains(c)) {
        true => Err(invalid()),
        false => Ok(schema.resolve(name)),
    };

    let Some((name, rest)) = text.split_once('[') else { return Ok(resolve(text)?.map(|path| (path, None))) };
    let parts = rest.rsplit_once(']').filter(|(_, below)| below.is_empty() || below.starts_with('.'));
    let (filter, below) = parts.ok_or_else(invalid)?;

    let Some(mut list) = resolve(name)? else { return Ok(None) };
    let list = list.pop().filter(|list| list.is_list).ok_or_else(invalid)?;
    let filter = Filter::parse(list, filter)?;
    Ok(resolve(&format!("{name}{below}"))?.map(|path| (path, Some(filter))))
}

/// Parses a request. An operation without a path becomes one for each attribute in its value. Operations on unknown
/// attributes are left out.
pub fn parse(schema: &Attribute, request: &Object) -> Result<Vec<Operation>> {
    let syntax = |detail: &str| Error::invalid("invalidSyntax", detail);
    let sent =
        member(request, "Operations").and_then(Value::as_array).filter(|all| (1..=MAX_OPERATIONS).contains(&all.len()));
    let mut operations = Vec::new();
    for sent in
        sent.ok_or_else(|| syntax(&format!("Operations must be a list of 1 to {MAX_OPERATIONS} operations.")))?
    {
        let get = |name: &str| sent.as_object().and_then(|sent| member(sent, name));
        let verb = match get("op").and_then(Value::as_str).map(str::to_ascii_lowercase).as_deref() {
            Some("add") => Verb::Add,
            Some("replace") => Verb::Replace,
            Some("remove") => Verb::Remove,
            _ => return Err(syntax("op must be add, replace or remove.")),
        };
        let is_read_only = |path: &Path| path.iter().any(|attribute| attribute.mutability == Mutability::ReadOnly);
        match (get("path").filter(|path| !is_empty(path)), get("value")) {
            (None, _) if verb == Verb::Remove => return Err(Error::invalid("noTarget", "A removal needs a path.")),
            (None, Some(Value::Object(attributes))) => {
                for (name, value) in attributes.iter().filter(|(name, _)| !name.eq_ignore_ascii_case("schemas")) {
                    let Some((path, filter)) = target(schema, name)? else { continue };
                    // Okta sends the id along.
                    operations.extend((!is_read_only(&path)).then(|| Operation {
                        verb,
                        path,
                        filter,
                        value: value.clone(),
                    }));
                }
            }
            (Some(Value::String(text)), value) if value.is_some() || verb == Verb::Remove => {
                let Some((path, filter)) = target(schema, text)? else { continue };
                if is_read_only(&path) {
                    return Err(Error::invalid("mutability", format!("{text} is read-only.")));
                } else if verb == Verb::Remove && path.last().is_some_and(|attribute| attribute.is_required) {
                    return Err(Error::invalid("mutability", format!("{text} is required, and cannot be removed.")));
                }
                operations.push(Operation { verb, path, filter, value: value.cloned().unwrap_or_default() });
            }
            _ => return Err(Error::new(400, "An operation needs a path and a value, or an object as its value.")),
        }
    }
    Ok(operations)
}

impl Operation {
    /// Applies the operation to a resource in its [converted](values) form.
    pub fn apply(&self, resource: &mut Object) -> Result<()> {
        self.apply_at(resource, &self.path)
    }

    fn apply_at(&self, parent: &mut Object, path: &[&'static Attribute]) -> Result<()> {
        let Some((&attribute, below)) = path.split_first() else { return Ok(()) };
        let former = parent.remove(attribute.name).unwrap_or_default();
        let next = match (attribute.is_list, below) {
            (true, _) => self.on_list(attribute, below, elements(&former))?.into(),
            (false, []) => self.on_value(attribute, former)?,
            (false, _) => {
                let mut inner = former.as_object().cloned().unwrap_or_default();
                self.apply_at(&mut inner, below)?;
                inner.into()
            }
        };
        parent.extend((!is_empty(&next)).then(|| (attribute.name.to_owned(), next)));
        Ok(())
    }

    /// Returns the new value of a single attribute, or of one element. Sub-attributes that are not sent stay.
    fn on_value(&self, attribute: &'static Attribute, former: Value) -> Result<Value> {
        match (self.verb, &self.value, former) {
            (Verb::Remove, ..) => Ok(Value::Null),
            (_, Value::Object(sent), Value::Object(mut inner)) => {
                for (name, value) in sent.iter().filter(|(name, _)| !name.eq_ignore_ascii_case("schemas")) {
                    if let Some(member) = attribute.direct_member(name)
                        && member.mutability != Mutability::ReadOnly
                    {
                        Self { verb: self.verb, path: vec![member], filter: None, value: value.clone() }
                            .apply(&mut inner)?;
                    }
                }
                Ok(inner.into())
            }
            (_, sent, _) => values::convert(&Attribute { is_list: false, ..*attribute }, sent),
        }
    }

    fn on_list(
        &self,
        attribute: &'static Attribute,
        below: &[&'static Attribute],
        former: &[Value],
    ) -> Result<Vec<Value>> {
        let mut all = former.to_vec();
        if self.filter.is_none() && below.is_empty() {
            let sent = values::convert(attribute, &self.value)?;
            let sent = elements(&sent);
            match self.verb {
                Verb::Add => all.extend(sent.iter().filter(|element| !former.contains(element)).cloned()),
                Verb::Replace => all = sent.to_vec(),
                Verb::Remove => {
                    all.retain(|own| !self.value.is_null() && sent.iter().all(|it| it["value"] != own["value"]))
                }
            }
        } else {
            let is_selected = |element: &Value| {
                self.filter
                    .as_ref()
                    .is_none_or(|filter| element.as_object().is_some_and(|element| filter.matches(element)))
            };
            // Entra ID adds an element by describing it: `emails[type eq "work"].value`.
            if self.verb != Verb::Remove && !all.iter().any(is_selected) {
                let described =
                    self.filter.iter().flat_map(Filter::equalities).map(|(name, value)| (name, value.clone()));
                let described = values::object(attribute, &described.collect::<Object>())?;
                let new = Some(Value::Object(described)).filter(is_selected);
                all.push(new.ok_or_else(|| Error::invalid("noTarget", "No element matches the filter."))?);
            }
            for element in all.iter_mut().filter(|element| is_selected(element)) {
                match element {
                    Value::Object(inner) if !below.is_empty() => self.apply_at(inner, below)?,
                    _ => *element = self.on_value(attribute, element.take())?,
                }
            }
            all.retain(|element| !is_empty(element));
        }
        if all.len() > MAX_ELEMENTS {
            return Err(Error::new(400, format!("{} can have at most {MAX_ELEMENTS} values.", attribute.name)));
        }
        // A new primary element replaces the former one.
        if all.iter().any(|element| element["primary"] == true && !former.contains(element)) {
            let replaced = all.iter_mut().filter(|element| element["primary"] == true && former.contains(element));
            replaced.for_each(|element| element["primary"] = false.into());
        }
        Ok(all)
    }
}
