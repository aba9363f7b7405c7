//! `quorate get`

use super::{
    collection::{Collection, Found, Result, object_name},
    file,
    resource::{Column, RESOURCES, Resource},
};
use crate::{
    admin::Access,
    in_realm::InRealm,
    output::{self, Output},
    transfer::compare,
};
use clap::{Args, ValueEnum};
use quorate_base::exit::Exit;
use serde_json::{Value, json};

/// `quorate get`
#[derive(Clone, Debug, Args)]
pub struct Get {
    /// Kind of object, such as apis, clients or users; without it, the kinds are listed
    #[arg(value_name = "KIND", value_parser = Resource::named)]
    resource: Option<&'static Resource>,
    /// Objects to show [default: all]
    #[arg(value_name = "NAME", value_parser = object_name)]
    names: Vec<String>,
    /// table, name, json, or yaml for a file that `apply` reads
    #[arg(short, long, value_name = "FORMAT", default_value = "table", hide_possible_values = true)]
    #[arg(conflicts_with = "json")]
    output: Format,
    /// Type of the named agent, node, module or identity provider
    #[arg(long = "type", value_name = "TYPE", requires = "names", value_parser = object_name)]
    subtype: Option<String>,
    #[command(flatten)]
    options: InRealm,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    Table,
    Name,
    Json,
    Yaml,
}

impl Get {
    /// Runs the command.
    pub fn run(&self) -> Exit {
        let format = if self.options.json { Format::Json } else { self.output };
        let result = self.resource.map_or_else(|| Ok(kinds(format)), |resource| self.read(resource, format));

        output::finish(result, format == Format::Json)
    }

    fn read(&self, resource: &'static Resource, format: Format) -> Result<Output> {
        let mut collection = Collection::open(resource, &self.options, Access::Read)?;

        let objects: Vec<Found> = if self.names.is_empty() {
            collection.list()?
        } else {
            self.names.iter().map(|name| collection.find(name, self.subtype.as_deref())).collect::<Result<_>>()?
        };

        let text = match format {
            Format::Table => table(resource, &objects),
            Format::Name => objects.iter().map(|object| output::cell(&json!(object.name)) + "\n").collect(),
            Format::Yaml => file::of(&mut collection, &objects)?,
            Format::Json => String::new(),
        };

        let mut bodies = objects.into_iter().map(|object| object.body);
        let json = if self.names.len() == 1 { bodies.next().unwrap_or_default() } else { bodies.collect() };
        Ok(Output::new(json, text))
    }
}

fn kinds(format: Format) -> Output {
    let row = |it: &Resource| json!({"kind": it.singular, "plural": it.plural, "section": it.section_key()});
    let rows: Value = RESOURCES.iter().map(row).collect();

    let text = match format {
        Format::Name => RESOURCES.iter().map(|resource| resource.singular.to_owned() + "\n").collect(),
        _ => output::table(&rows, &[("KIND", "kind"), ("PLURAL", "plural"), ("KEY IN API FILES", "section")]),
    };
    Output::new(rows, text)
}

fn table(resource: &Resource, objects: &[Found]) -> String {
    let row = |object: &Found| -> Value {
        let cells = resource.columns.iter().map(|column| cell(column, &object.body));
        cells.chain([("NAME", json!(object.name))]).collect()
    };

    let titles = resource
        .columns
        .iter()
        .map(|(Column::Value(title, _) | Column::Count(title, _) | Column::Credentials(title, _))| *title);
    let columns: Vec<(&str, &str)> = ["NAME"].into_iter().chain(titles).map(|title| (title, title)).collect();
    output::table(&objects.iter().map(row).collect(), &columns)
}

/// Returns the title of a column, and its value for an object.
fn cell(column: &Column, body: &Value) -> (&'static str, Value) {
    match *column {
        Column::Value(title, pointer) => (title, json!(body.pointer(pointer).and_then(compare::value))),
        Column::Count(title, pointer) => match body.pointer(pointer) {
            Some(Value::Array(elements)) => (title, elements.len().into()),
            Some(Value::Object(members)) => (title, members.len().into()),
            _ => (title, 0.into()),
        },
        Column::Credentials(title, pointer) => {
            (title, body.pointer(pointer).and_then(Value::as_array).into_iter().flatten().map(credential).collect())
        }
    }
}

/// Returns a text such as `secret since 2027-01-03`.
fn credential(credential: &Value) -> String {
    let date = |member: &str| Some(format!("{member} {}", credential[member].as_str()?.split('T').next()?));
    let text = |member: &str| credential[member].as_str().map(str::to_owned);

    [text("kind"), text("name"), date("since"), date("until")].into_iter().flatten().collect::<Vec<_>>().join(" ")
}
