//! QuickJS with the script library loaded. Each run gets a fresh context: its own globals and built-in objects.
//!
//! Loading the library takes much longer than most scripts do, so all runs share it. It has a context of its own, which
//! is frozen; the data of a run is in `library/state.js`, which is reset before and after each run.

use super::{
    modules::{self, Functions},
    watch::Watch,
};
use crate::{Failure, Limit, Thrown};
use rquickjs::{
    CatchResultExt, Context, Ctx, Function, Runtime, Value,
    context::{EvalOptions, intrinsic},
    qjs,
};
use std::{collections::HashMap, ffi::CString, io, rc::Rc};

/// File name of scripts in stack traces.
const SCRIPT: &str = "script";

/// Stack of a script, bytes.
const STACK: usize = 512 << 10;

/// Memory that the contexts of earlier runs may occupy, bytes. A garbage collection visits the whole library, so it is
/// too slow to follow every run.
const GARBAGE: usize = 2 << 20;

/// Memory limit of QuickJS that means "none".
const UNLIMITED: usize = 0;

/// Maximum number of scripts whose variable names are cached, and maximum size of their sources, bytes.
const MAX_CACHED: usize = 256;
const MAX_CACHED_BYTES: usize = 8 << 20;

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
// INVARIANT: fields are dropped in this order, and values of the engine must be dropped before the runtime.
pub(super) struct Library {
    functions: Functions,
    /// Context for the next run. No script has run in it.
    fresh: Option<Context>,
    /// Names of the top-level variables of scripts, as JSON, by source.
    variables: HashMap<String, String>,
    /// Memory of the library, bytes. It does not count for scripts.
    baseline: usize,
    watch: Rc<Watch>,
    /// Context of the library.
    shared: Context,
    runtime: Runtime,
}

/// Script with its input.
#[derive(Clone, Copy)]
pub(super) struct Script<'s> {
    /// Name in `library/contexts.js`.
    pub(super) context: &'s str,
    /// Source text.
    pub(super) source: &'s str,
    /// [`Job::input`](crate::Job::input), as JSON.
    pub(super) input: &'s str,
    /// [`Job::setting`](crate::Job::setting), as JSON.
    pub(super) setting: &'s str,
}

/// Result of a script as JSON, or why it has none.
pub(super) type Ended = Result<String, Failure>;

impl Library {
    /// Starts the engine.
    pub(super) fn load(watch: &Rc<Watch>) -> io::Result<Self> {
        let runtime = Runtime::new().map_err(io::Error::other)?;
        runtime.set_max_stack_size(STACK);
        modules::register(&runtime);
        let guard = watch.clone();
        runtime.set_interrupt_handler(Some(Box::new(move || guard.is_over())));
        let shared = Context::full(&runtime).map_err(io::Error::other)?;
        let functions = shared.with(|ctx| {
            let loaded = modules::load(&ctx, watch).catch(&ctx);
            loaded.map_err(|error| io::Error::other(format!("the script library does not load: {error}")))
        })?;
        runtime.run_gc();
        // Collections happen in `clean_up`, where they do not count as processor time of a script.
        runtime.set_gc_threshold(usize::MAX);
        let baseline = usize::try_from(runtime.memory_usage().malloc_size).map_err(io::Error::other)?;
        Ok(Self { functions, fresh: None, variables: HashMap::new(), baseline, watch: watch.clone(), shared, runtime })
    }

    /// Creates the context for the next run, so that the run does not have to wait for it.
    pub(super) fn prepare(&mut self) -> io::Result<()> {
        self.fresh = Some(self.fresh_context().map_err(io::Error::other)?);
        Ok(())
    }

    /// Compiles a script without running it.
    pub(super) fn compile(&mut self, source: &str) -> Ended {
        self.in_fresh_context(|ctx, _| compile(ctx, source).map(|()| "null".to_owned()))
    }

    /// Returns the names of the variables that a script declares at its top level, as JSON. The engine finds them: it
    /// declares them all before the first statement, which ends the run here.
    pub(super) fn variables(&mut self, source: &str) -> Ended {
        if let Some(names) = self.variables.get(source) {
            return Ok(names.clone());
        }
        let names = self.in_fresh_context(|ctx, functions| {
            // The real run reports errors.
            let _ = evaluate(ctx, &format!("throw 0;{source}"));
            ctx.catch();
            functions.declared.clone().restore(ctx)?.call((ctx.globals(),))
        })?;
        let bytes: usize = self.variables.keys().map(String::len).sum();
        if self.variables.len() >= MAX_CACHED || bytes > MAX_CACHED_BYTES {
            self.variables.clear();
        }
        self.variables.insert(source.to_owned(), names.clone());
        // Only the first run needs this step, so it does not count against the limits.
        self.watch.begin_again();
        Ok(names)
    }

    /// Runs a script. `variables` is the result of [`variables`](Self::variables).
    pub(super) fn run(&mut self, script: Script<'_>, variables: &str) -> Ended {
        let Script { context, source, input, setting } = script;
        self.in_fresh_context(|ctx, functions| {
            let begin = functions.begin.clone().restore(ctx)?;
            let finish: Function<'_> = begin.call((ctx.globals(), context, input, setting, variables))?;
            finish.call((evaluate(ctx, source)?,))
        })
    }

    /// Releases what the last run has left. Returns whether the engine may run another script.
    pub(super) fn clean_up(&self) -> bool {
        // Promise reactions never run. They cannot be cancelled either, and would keep their context alive.
        if self.runtime.is_job_pending() {
            return false;
        }
        if self.shared.with(|ctx| self.functions.end.clone().restore(&ctx)?.call::<_, ()>(())).is_err() {
            return false;
        }
        if !self.uses_more_than(GARBAGE) {
            return true;
        }
        self.runtime.run_gc();
        // What survives a collection has leaked, and would reduce the memory of later scripts.
        !self.uses_more_than(GARBAGE / 2)
    }

    /// Takes the prepared context, or creates one.
    fn fresh_context(&mut self) -> rquickjs::Result<Context> {
        if let Some(context) = self.fresh.take() {
            return Ok(context);
        }
        let context = Context::custom::<BuiltIns>(&self.runtime)?;
        context.with(|ctx| self.functions.initialize.clone().restore(&ctx)?.call::<_, ()>((ctx.globals(),)))?;
        Ok(context)
    }

    /// Runs `what` in a context that is used only once, within the memory limit, and describes what it throws.
    fn in_fresh_context(
        &mut self,
        what: impl for<'js> FnOnce(&Ctx<'js>, &Functions) -> rquickjs::Result<String>,
    ) -> Ended {
        let context = self.fresh_context().map_err(|_| self.stopped())?;
        let memory = self.watch.memory_limit();
        self.runtime.set_memory_limit(self.baseline + GARBAGE + memory);
        self.runtime.set_gc_threshold(self.baseline + GARBAGE + memory / 4);
        let ended = context.with(|ctx| what(&ctx, &self.functions).map_err(|error| self.failure(&ctx, &error)));
        self.runtime.set_memory_limit(UNLIMITED);
        self.runtime.set_gc_threshold(usize::MAX);
        match ended {
            // Without memory for an error, the engine throws null.
            Err(Failure::Threw { error })
                if error.message == "null" && self.uses_more_than(GARBAGE + memory / 10 * 9) =>
            {
                Err(Failure::Stopped(Limit::Memory))
            }
            ended => ended,
        }
    }

    /// Whether the engine uses more than `bytes` in addition to the library. This tries an allocation under that limit,
    /// because [`Runtime::memory_usage`] visits every object.
    fn uses_more_than(&self, bytes: usize) -> bool {
        self.runtime.set_memory_limit(self.baseline + bytes);
        let is_exceeded = self.shared.with(|ctx| rquickjs::String::from_str(ctx.clone(), "probe").catch(&ctx).is_err());
        self.runtime.set_memory_limit(UNLIMITED);
        is_exceeded
    }

    fn failure(&self, ctx: &Ctx<'_>, error: &rquickjs::Error) -> Failure {
        let thrown = ctx.catch();
        if let Some(limit) = self.watch.reached() {
            return Failure::Stopped(limit);
        }
        if !error.is_exception() {
            return Failure::Threw { error: Thrown { message: error.to_string(), ..Thrown::default() } };
        }
        let describe = || self.functions.describe.clone().restore(ctx)?.call::<_, String>((thrown, back_trace(ctx)));
        let described = describe().catch(ctx).ok().and_then(|text| serde_json::from_str::<Thrown>(&text).ok());
        match described {
            Some(error) if !error.is_memory() => Failure::Threw { error },
            _ => self.stopped(),
        }
    }

    /// Returns the failure for an error in the library itself, which only a limit can cause.
    fn stopped(&self) -> Failure {
        Failure::Stopped(self.watch.reached().unwrap_or(Limit::Memory))
    }
}

impl Thrown {
    /// Whether the engine threw this because it got no memory.
    fn is_memory(&self) -> bool {
        self.class == "InternalError" && self.message == "out of memory"
    }
}

/// Takes the stack of the exception that ended a script. The engine records it also for a value that is no `Error`.
#[allow(unsafe_code, reason = "rquickjs has no wrapper for this stack")]
fn back_trace<'js>(ctx: &Ctx<'js>) -> Value<'js> {
    const ERROR_BACK_TRACE: std::ffi::c_int = 2;
    let mut stack = qjs::JS_UNDEFINED;
    // SAFETY: this command takes a context and a pointer to a value. `ctx` is live and its runtime is locked. The engine
    // moves an owned reference into `stack`, which `Value` releases. Check the command when upgrading QuickJS.
    unsafe {
        qjs::js_std_cmd(ERROR_BACK_TRACE, ctx.as_raw().as_ptr(), &raw mut stack);
        Value::from_raw(ctx.clone(), stack)
    }
}

/// Runs a script in the global scope, in sloppy mode. Returns the completion value.
fn evaluate<'js>(ctx: &Ctx<'js>, source: &str) -> rquickjs::Result<Value<'js>> {
    let mut options = EvalOptions::default();
    options.strict = false;
    options.filename = Some(SCRIPT.to_owned());
    ctx.eval_with_options(source, options)
}

/// Compiles a script as [`evaluate`] does, without running it.
#[allow(unsafe_code, reason = "rquickjs has no wrapper for JS_EVAL_FLAG_COMPILE_ONLY, except for modules")]
fn compile(ctx: &Ctx<'_>, source: &str) -> rquickjs::Result<()> {
    let (text, length, name) = (CString::new(source)?, source.len() as qjs::size_t, CString::new(SCRIPT)?);
    let flags = (qjs::JS_EVAL_TYPE_GLOBAL | qjs::JS_EVAL_FLAG_COMPILE_ONLY).cast_signed();
    // SAFETY: `ctx` is a live context whose runtime is locked. Both strings end with a zero byte and outlive the call,
    // and `length` is that of `text` without the zero. `JS_Eval` returns an owned reference, which `Value` releases.
    let code = unsafe {
        Value::from_raw(ctx.clone(), qjs::JS_Eval(ctx.as_raw().as_ptr(), text.as_ptr(), length, name.as_ptr(), flags))
    };
    if code.is_exception() { Err(rquickjs::Error::Exception) } else { Ok(()) }
}
