//! QuickJS with the library for scripts loaded, and with the scripts that it has seen compiled.
//!
//! No script code runs before an image of the engine's memory is taken, and after each script the image is put back. So
//! every run finds the realm as if it had just been made.

use super::{crypto, heap::Heap, watch::Watch};
use crate::{Failure, Limit, Thrown};
use rquickjs::{
    CatchResultExt, Context, Ctx, Function, Module, Object, Persistent, Runtime, Value,
    context::intrinsic,
    convert::List,
    loader::{BuiltinLoader, BuiltinResolver},
    prelude::Func,
    qjs,
};
use std::{
    ffi::{CStr, CString},
    io,
    rc::Rc,
};

/// Modules of the library, with their paths below `library/`.
const MODULES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_library.rs"));

/// Tests of the library: tables of scripts, each a context of its own.
#[cfg(test)]
const TESTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_tests.rs"));
#[cfg(not(test))]
const TESTS: &[(&str, &str)] = &[];

/// File name of scripts in stack traces.
const SCRIPT: &CStr = c"script";

/// Stack of a script, bytes.
const STACK: usize = 512 << 10;

/// Size up to which the engine puts objects into blocks of its own, bytes.
const SMALL: qjs::size_t = 504;

/// Largest number of scripts that stay compiled, and the memory of the engine beyond which none do, bytes.
const MAX_PREPARED: usize = 256;
const MAX_KEPT: usize = 16 << 20;

/// Built-in objects of scripts: all but those for binary data and weak references, which Rhino does not have, either.
type BuiltIns = (
    intrinsic::Date,
    intrinsic::Eval,
    intrinsic::RegExpCompiler,
    intrinsic::RegExp,
    intrinsic::Json,
    intrinsic::Proxy,
    intrinsic::MapSet,
    intrinsic::Promise,
);

/// Engine with its library.
// INVARIANT: the image is taken anew whenever a `Persistent` is added or dropped. The heap is dropped last.
pub struct Library {
    functions: Functions,
    prepared: Vec<Prepared>,
    /// Memory that the image uses, bytes. It does not count for scripts.
    kept: usize,
    /// Memory that the current script may use, bytes.
    allowed: usize,
    watch: Rc<Watch>,
    scripts: Context,
    _library: Context,
    runtime: Runtime,
    heap: Heap,
}

/// Functions of `library/run.js`.
struct Functions {
    prepare: Persistent<Function<'static>>,
    declared: Persistent<Function<'static>>,
    describe: Persistent<Function<'static>>,
}

/// All that is the same in each run of a script.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Script<'s> {
    /// Name in `library/contexts.js`.
    pub context: &'s str,
    /// Part of the input that does not change, as JSON.
    pub setting: &'s str,
    /// Source text.
    pub source: &'s str,
}

/// Script that is compiled.
struct Prepared {
    texts: [String; 3],
    code: Persistent<Value<'static>>,
    /// Result of `prepare` in `library/run.js`.
    begin: Persistent<Function<'static>>,
}

impl Prepared {
    fn script(&self) -> Script<'_> {
        let [context, setting, source] = &self.texts;
        Script { context, setting, source }
    }
}

/// Result of a script as JSON, or why it has none.
pub type Ended = Result<String, Failure>;

impl Library {
    /// Starts the engine.
    pub fn load(watch: &Rc<Watch>) -> io::Result<Self> {
        let heap = Heap::new()?;
        // SAFETY: a runtime cannot leave its thread, and is dropped before the heap, here and as a field.
        let runtime = Runtime::new_with_alloc(unsafe { heap.allocator() }).map_err(io::Error::other)?;
        runtime.set_max_stack_size(STACK);
        let (mut resolver, mut loader) = (BuiltinResolver::default(), BuiltinLoader::default());
        for (path, source) in MODULES.iter().chain(TESTS) {
            // Errors then tell the library from the script.
            let path = format!("library/{path}");
            resolver.add_module(path.as_str());
            loader.add_module(path, *source);
        }
        runtime.set_loader(resolver, loader);
        let guard = watch.clone();
        runtime.set_interrupt_handler(Some(Box::new(move || guard.is_over())));
        let scripts = Context::custom::<BuiltIns>(&runtime).map_err(io::Error::other)?;
        let globals = scripts.with(|ctx| Persistent::save(&ctx, ctx.globals()));
        let library = Context::full(&runtime).map_err(io::Error::other)?;
        let functions = library.with(|ctx| {
            let loaded = globals.restore(&ctx).and_then(|globals| load(&ctx, watch, globals)).catch(&ctx);
            loaded.map_err(|error| io::Error::other(format!("the script library does not load: {error}")))
        })?;
        let (prepared, watch) = (Vec::new(), watch.clone());
        let mut loaded =
            Self { functions, prepared, kept: 0, allowed: 0, watch, scripts, _library: library, runtime, heap };
        loaded.runtime.run_gc();
        loaded.fill_gaps();
        loaded.keep()?;
        Ok(loaded)
    }

    /// Takes the free memory between the objects of the library out of use. Runs would put their objects there, all
    /// over the image, and each such page would have to be copied back.
    fn fill_gaps(&self) {
        let end = self.heap.unused();
        self.scripts.with(|ctx| {
            for size in (8..=SMALL).rev().step_by(8) {
                // SAFETY: the memory is never used, and goes with the region.
                let allocate = || unsafe { qjs::js_malloc(ctx.as_raw().as_ptr(), size) }.addr();
                while (1..end).contains(&allocate()) {}
            }
        });
    }

    /// Sets the memory that the next script may use, bytes.
    pub fn allow(&mut self, memory: usize) {
        self.allowed = memory;
        self.runtime.set_memory_limit(self.kept + memory);
        self.runtime.set_gc_threshold(self.kept + memory / 4);
    }

    /// Undoes all that the last script has done.
    pub fn rewind(&mut self) -> io::Result<()> {
        // SAFETY: values of the engine live only within `in_realm`, except for those that the image counts.
        unsafe { self.heap.rewind() }?;
        self.allow(self.allowed);
        Ok(())
    }

    fn keep(&mut self) -> io::Result<()> {
        self.kept = self.used();
        self.allow(self.allowed);
        self.heap.keep()
    }

    fn used(&self) -> usize {
        usize::try_from(self.runtime.memory_usage().malloc_size).unwrap_or_default()
    }

    /// Compiles a script without running it.
    pub fn compile(&self, source: &str) -> Ended {
        self.in_realm(|ctx| compile(ctx, source).map(|_| "null".to_owned()))
    }

    /// Returns the number of a script among those that are compiled. It is valid until the next call.
    pub fn prepared(&mut self, script: Script<'_>) -> io::Result<Result<usize, Failure>> {
        if let Some(known) = self.prepared.iter().position(|prepared| prepared.script() == script) {
            return Ok(Ok(known));
        }
        let prepared = self.prepare(script)?;
        Ok(prepared.map(|()| {
            self.watch.begin_again();
            self.prepared.len() - 1
        }))
    }

    /// Runs the script with this number.
    pub fn run(&self, prepared: usize, input: &str) -> Ended {
        let Prepared { begin, code, .. } = &self.prepared[prepared];
        self.in_realm(|ctx| {
            let finish: Function<'_> = begin.clone().restore(ctx)?.call((input,))?;
            finish.call((evaluate(&code.clone().restore(ctx)?)?,))
        })
    }

    /// Compiles a script, and makes it the last of those in the image.
    fn prepare(&mut self, script: Script<'_>) -> io::Result<Result<(), Failure>> {
        if self.prepared.len() >= MAX_PREPARED || self.kept > MAX_KEPT {
            self.prepared.clear();
            self.runtime.run_gc();
            self.keep()?;
        }
        let variables = self.variables(script.source);
        self.rewind()?;
        let prepared = variables.and_then(|variables| {
            self.in_realm(|ctx| {
                let Script { context, setting, source } = script;
                let code = compile(ctx, source)?;
                let prepare = self.functions.prepare.clone().restore(ctx)?;
                let begin: Function<'_> = prepare.call((context, setting, variables))?;
                let texts = [context, setting, source].map(String::from);
                Ok(Prepared { texts, code: Persistent::save(ctx, code), begin: Persistent::save(ctx, begin) })
            })
        });
        match prepared {
            Ok(prepared) => self.prepared.push(prepared),
            Err(failure) => return Ok(Err(failure)),
        }
        self.keep().map(Ok)
    }

    /// Returns the names of the variables that a script declares at its top level, as JSON. The engine finds them: it
    /// declares them all before the first statement, which ends the run here.
    fn variables(&self, source: &str) -> Ended {
        self.in_realm(|ctx| {
            // The real run reports errors.
            let _ = compile(ctx, &format!("throw 0;{source}")).and_then(|code| evaluate(&code));
            ctx.catch();
            self.functions.declared.clone().restore(ctx)?.call(())
        })
    }

    /// Runs `what` in the realm of scripts, and describes what it throws.
    fn in_realm<T>(&self, what: impl for<'js> FnOnce(&Ctx<'js>) -> rquickjs::Result<T>) -> Result<T, Failure> {
        match self.scripts.with(|ctx| what(&ctx).map_err(|error| self.failure(&ctx, &error))) {
            // Without memory for an error, the engine throws null.
            Err(Failure::Threw { error }) if error.message == "null" && self.is_full() => {
                Err(Failure::Stopped(Limit::Memory))
            }
            ended => ended,
        }
    }

    /// Whether nearly all memory is in use.
    fn is_full(&self) -> bool {
        self.used() > self.kept + self.allowed / 10 * 9
    }

    fn failure(&self, ctx: &Ctx<'_>, error: &rquickjs::Error) -> Failure {
        let thrown = ctx.catch();
        if let Some(limit) = self.watch.reached() {
            return Failure::Stopped(limit);
        }
        if !error.is_exception() {
            return Failure::Threw { error: Thrown { message: error.to_string(), ..Thrown::default() } };
        }
        let describe = || self.functions.describe.clone().restore(ctx)?.call::<_, String>((thrown,));
        let described = describe().ok().and_then(|text| serde_json::from_str::<Thrown>(&text).ok());
        match described {
            Some(error) if !error.is_memory() => Failure::Threw { error },
            _ => Failure::Stopped(self.watch.reached().unwrap_or(Limit::Memory)),
        }
    }
}

impl Thrown {
    /// Whether the engine threw this because it got no memory.
    fn is_memory(&self) -> bool {
        self.class == "InternalError" && self.message == "out of memory"
    }
}

/// Compiles a script for the global scope, in sloppy mode.
fn compile<'js>(ctx: &Ctx<'js>, source: &str) -> rquickjs::Result<Value<'js>> {
    let (text, length) = (CString::new(source)?, source.len() as qjs::size_t);
    let flags = (qjs::JS_EVAL_TYPE_GLOBAL | qjs::JS_EVAL_FLAG_COMPILE_ONLY).cast_signed();
    // SAFETY: both texts end with a zero byte, and the result belongs to the caller.
    unsafe { checked(ctx, qjs::JS_Eval(ctx.as_raw().as_ptr(), text.as_ptr(), length, SCRIPT.as_ptr(), flags)) }
}

/// Runs a result of [`compile`]. Returns the completion value.
fn evaluate<'js>(code: &Value<'js>) -> rquickjs::Result<Value<'js>> {
    let (ctx, raw) = (code.ctx(), code.ctx().as_raw().as_ptr());
    // SAFETY: the engine consumes a reference to the code, so it gets one of its own. The result belongs to the caller.
    unsafe { checked(ctx, qjs::JS_EvalFunction(raw, qjs::JS_DupValue(raw, code.as_raw()))) }
}

/// Takes a result of the engine.
///
/// # Safety
/// `result` must be a reference that nobody else releases.
unsafe fn checked<'js>(ctx: &Ctx<'js>, result: qjs::JSValue) -> rquickjs::Result<Value<'js>> {
    // SAFETY: see above.
    unsafe {
        if qjs::JS_IsException(result) {
            Err(rquickjs::Error::Exception)
        } else {
            Ok(Value::from_raw(ctx.clone(), result))
        }
    }
}

/// Returns `[value, error]`. Exceptions are made by the library, which knows the realm of the script.
fn answer<T>(result: Result<T, impl Into<String>>) -> List<(Option<T>, Option<String>)> {
    match result {
        Ok(value) => List((Some(value), None)),
        Err(error) => List((None, Some(error.into()))),
    }
}

/// Loads the modules. `globals` are those of the realm of scripts.
fn load<'js>(ctx: &Ctx<'js>, watch: &Rc<Watch>, globals: Object<'js>) -> rquickjs::Result<Functions> {
    let host = Object::new(ctx.clone())?;
    let asked = watch.clone();
    host.set("ask", Func::from(move |name: String, input: String| answer(asked.ask(&name, &input))))?;
    let logged = watch.clone();
    host.set("random", Func::from(|count: usize| answer(crypto::random(count))))?;
    host.set("fraction", Func::from(crypto::fraction))?;
    let crypto = |operation: String, algorithm: String, data: Vec<Vec<u8>>| {
        let algorithm = serde_json::from_str(&algorithm).map_err(|_| "This is no algorithm");
        answer(algorithm.and_then(|algorithm| crypto::run(&operation, &algorithm, &data)))
    };
    host.set("crypto", Func::from(crypto))?;
    host.set("log", Func::from(move |level: String, text: String| logged.log(&level, &text)))?;
    // All modules are imported here, so that none of their classes escapes the freeze.
    let all = || MODULES.iter().chain(TESTS).enumerate();
    let imports: String = all().map(|(n, (path, _))| format!("import * as m{n} from 'library/{path}';")).collect();
    let names: Vec<String> = all().map(|(n, _)| format!("m{n}")).collect();
    let main = format!("{imports}export * from 'library/run.js'; export const modules = [{}];", names.join(","));
    let (module, promise) = Module::declare(ctx.clone(), "main.js", main)?.eval()?;
    promise.finish::<()>()?;
    module.get::<_, Function<'js>>("start")?.call::<_, ()>((host, module.get::<_, Value<'js>>("modules")?, globals))?;
    let function = |name: &str| module.get::<_, Function<'js>>(name).map(|function| Persistent::save(ctx, function));
    Ok(Functions { prepare: function("prepare")?, declared: function("declared")?, describe: function("describe")? })
}
