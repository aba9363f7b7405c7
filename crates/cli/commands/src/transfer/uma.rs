//! The service `uma` in exports of AM up to 7.1, whose attributes are not in groups.

pub use quorate_tokens::settings::uma::SERVICE;

use quorate_crest::Object;
use quorate_tokens::settings::uma::schema::SECTIONS;
use serde_json::Value;

/// Moves attributes into their groups.
pub fn group(service: &mut Object) {
    for section in SECTIONS {
        let loose: Object = section.attributes.iter().filter_map(|it| service.remove_entry(it.name)).collect();
        if !loose.is_empty()
            && let Value::Object(group) = service.entry(section.name).or_insert_with(|| Object::new().into())
        {
            group.extend(loose);
        }
    }
}
