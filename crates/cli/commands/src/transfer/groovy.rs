//! Groovy scripts that translate profiles of other providers, as JavaScript. AM ships such scripts, and people copy them: they
//! name fields of a new object, look whether a value is there, and return the object. Anything else is left to people.
//!
//! | Groovy                                       | JavaScript                                        |
//! |----------------------------------------------|---------------------------------------------------|
//! | `import static …JsonValue.field`             | `var field = …`: see `START`                      |
//! | `JsonValue user = json(object(…))`           | `var user = json(object(…))`                      |
//! | `return user` at the top                     | the same, in a function                           |

use regex::Regex;
use std::sync::LazyLock;

/// Context of these scripts.
pub const CONTEXT: &str = "SOCIAL_IDP_PROFILE_TRANSFORMATION";

const START: &str = "(function () {\n\
    var fr = org.forgerock.json.JsonValue;\n\
    var json = fr.json, object = fr.object, field = fr.field, array = fr.array;\n";

const END: &str = "\n}());\n";

/// A declaration with a type.
static TYPED: LazyLock<Option<Regex>> = LazyLock::new(|| {
    Regex::new(
        r"^(\s*)(?:final\s+)?(?:def|JsonValue|String|boolean|Boolean|int|Integer|long|Long)\s+([A-Za-z_]\w*)\s*(=|;|$)",
    )
    .ok()
});

/// Syntax that means something else in JavaScript, or nothing.
const OTHERWISE: [&str; 10] = ["${", " as ", "?:", "[-", "->", " in ", "'''", "\"\"\"", "def (", "new "];

/// Translates a script; `None` if it has more in it than these do.
pub fn translated(source: &str) -> Option<String> {
    let typed = TYPED.as_ref()?;
    let mut text = String::from(START);
    let (mut is_comment, mut returns) = (false, false);
    for line in source.lines() {
        let code = line.trim();
        let starts = code.starts_with("/*");
        if is_comment || starts || code.starts_with("//") {
            is_comment = (is_comment || starts) && !code.contains("*/");
            // What follows a comment in its last line would not be looked at.
            if code.split_once("*/").is_some_and(|(_, rest)| !rest.trim().is_empty()) {
                return None;
            }
            text.push_str(line);
            text.push('\n');
            continue;
        }
        if code.starts_with("import ") || code.starts_with("package ") {
            continue;
        }
        if OTHERWISE.iter().any(|other| code.contains(other)) {
            return None;
        }
        returns |= code.starts_with("return ");
        text.push_str(&typed.replace(line, "${1}var ${2} ${3}"));
        text.push('\n');
    }
    (returns && !is_comment).then(|| text.trim_end().to_owned() + END)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shipped_script_becomes_javascript() {
        let source = "/*\n * Copyright\n */\nimport static org.forgerock.json.JsonValue.field\n\n\
            JsonValue managedUser = json(object(\n        field(\"mail\", normalizedProfile.email)))\n\
            if (normalizedProfile.phone.isNotNull()) managedUser.put(\"telephoneNumber\", normalizedProfile.phone)\n\
            boolean noName = !normalizedProfile.givenName.asString()?.trim()\n\nreturn managedUser\n";
        let script = translated(source).expect("translates");
        assert!(
            script.contains("\nvar managedUser = json(object(\n        field(\"mail\", normalizedProfile.email)))\n")
        );
        assert!(script.contains("\nvar noName = !normalizedProfile") && !script.contains("import"));
        assert!(script.ends_with("\nreturn managedUser\n}());\n") && script.starts_with("(function () {"));
    }

    #[test]
    fn what_is_not_understood_is_not_translated() {
        for source in [
            "managedUser",
            "return \"${rawProfile.name}\"",
            "def last = name.split(' ')[-1]\nreturn last",
            "for (x in rawProfile) { }\nreturn x",
            "rawProfile.each { it -> log(it) }\nreturn 1",
            "/* a */ def x = 1\nreturn x",
            "/* never closed\nreturn 1",
        ] {
            assert_eq!(translated(source), None, "{source}");
        }
    }
}
