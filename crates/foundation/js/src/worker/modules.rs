//! Loads the modules of the script library, connects them to the host, and freezes them.

use super::{crypto, watch::Watch};
use rquickjs::{
    Ctx, Function, Module, Object, Persistent, Runtime, Value,
    convert::List,
    loader::{BuiltinLoader, BuiltinResolver},
    prelude::Func,
};
use std::rc::Rc;

/// Modules of the library, with their paths below `library/`.
const MODULES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_library.rs"));

/// Tests of the library: tables of scripts, each a context of its own.
#[cfg(test)]
const TESTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_tests.rs"));
#[cfg(not(test))]
const TESTS: &[(&str, &str)] = &[];

/// Functions of `library/run.js`.
pub(super) struct Functions {
    pub(super) initialize: Persistent<Function<'static>>,
    pub(super) begin: Persistent<Function<'static>>,
    pub(super) end: Persistent<Function<'static>>,
    pub(super) declared: Persistent<Function<'static>>,
    pub(super) describe: Persistent<Function<'static>>,
}

/// Makes the modules available for import.
pub(super) fn register(runtime: &Runtime) {
    let (mut resolver, mut loader) = (BuiltinResolver::default(), BuiltinLoader::default());
    let library = MODULES.iter().map(|(path, source)| (path, with_private_declarations(source)));
    for (path, source) in library.chain(TESTS.iter().map(|(path, source)| (path, (*source).to_owned()))) {
        // The prefix distinguishes the library from the script in stack traces.
        let path = format!("library/{path}");
        resolver.add_module(path.as_str());
        loader.add_module(path, source);
    }
    runtime.set_loader(resolver, loader);
}

/// Appends an export of the top-level declarations that a module does not export, so that they are frozen as well.
/// Otherwise a script that gets an instance of a private class could leave data in its prototype.
fn with_private_declarations(source: &str) -> String {
    let names: Vec<&str> = source.lines().filter_map(declared_name).collect();
    format!("{source}\nexport const privateDeclarations = () => [{}];", names.join(", "))
}

/// Returns the name that a line declares, if it starts a top-level declaration without `export`.
fn declared_name(line: &str) -> Option<&str> {
    let rest = ["const ", "class ", "function ", "function* "].iter().find_map(|start| line.strip_prefix(start))?;
    rest.split([' ', '(']).next()
}

/// Evaluates and freezes the modules in the realm of `ctx`.
pub(super) fn load<'js>(ctx: &Ctx<'js>, watch: &Rc<Watch>) -> rquickjs::Result<Functions> {
    // All modules are imported here, so that none escapes the freeze.
    let all = || MODULES.iter().chain(TESTS).enumerate();
    let imports: String = all().map(|(n, (path, _))| format!("import * as m{n} from 'library/{path}';")).collect();
    let names: Vec<String> = all().map(|(n, _)| format!("m{n}")).collect();
    let main = format!("{imports}export * from 'library/run.js'; export const modules = [{}];", names.join(","));
    let (module, promise) = Module::declare(ctx.clone(), "main.js", main)?.eval()?;
    promise.finish::<()>()?;
    let modules: Value<'js> = module.get("modules")?;
    module.get::<_, Function<'js>>("start")?.call::<_, ()>((host(ctx, watch)?, modules))?;
    let function = |name: &str| module.get::<_, Function<'js>>(name).map(|function| Persistent::save(ctx, function));
    Ok(Functions {
        initialize: function("initialize")?,
        begin: function("begin")?,
        end: function("end")?,
        declared: function("declared")?,
        describe: function("describe")?,
    })
}

/// Returns the native functions that the library calls.
fn host<'js>(ctx: &Ctx<'js>, watch: &Rc<Watch>) -> rquickjs::Result<Object<'js>> {
    let host = Object::new(ctx.clone())?;
    let (asked, logged) = (watch.clone(), watch.clone());
    host.set("ask", Func::from(move |name: String, input: String| outcome(asked.ask(&name, &input))))?;
    host.set("log", Func::from(move |level: String, text: String| logged.log(&level, &text)))?;
    host.set("random", Func::from(|count: usize| outcome(crypto::random(count))))?;
    host.set("fraction", Func::from(crypto::fraction))?;
    let crypto = |operation: String, algorithm: String, data: Vec<Vec<u8>>| {
        let algorithm = serde_json::from_str(&algorithm).map_err(|_| "This is no algorithm");
        outcome(algorithm.and_then(|algorithm| crypto::run(&operation, &algorithm, &data)))
    };
    host.set("crypto", Func::from(crypto))?;
    Ok(host)
}

/// Returns `[value, error]`. Exceptions are made by the library, which knows the realm of the script.
fn outcome<T>(result: Result<T, impl Into<String>>) -> List<(Option<T>, Option<String>)> {
    match result {
        Ok(value) => List((Some(value), None)),
        Err(error) => List((None, Some(error.into()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A variable would outlive a run, and the other forms would escape [`declared_name`].
    #[test]
    fn top_level_declarations_can_be_frozen() {
        for (path, source) in MODULES.iter().filter(|(path, _)| *path != "state.js") {
            for line in source.lines() {
                let line = line.strip_prefix("export ").unwrap_or(line);
                let is_unfrozen = ["let ", "var ", "async ", "const {", "const ["].iter().any(|s| line.starts_with(s));
                assert!(!is_unfrozen, "{path}: {line}: use a plain constant, or keep the value in state.js");
            }
        }
    }

    #[test]
    fn private_declarations_are_exported() {
        let source = "const A = 1;\nclass B {\n}\nfunction c() {\n  const d = 1;\n}\nexport const E = 1;";
        assert!(with_private_declarations(source).ends_with("privateDeclarations = () => [A, B, c];"));
    }
}
