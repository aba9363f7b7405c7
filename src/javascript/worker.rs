//! Process that runs scripts, one after the other. It ends when its node closes the connection.
//!
//! | step                                                                         | where           |
//! |------------------------------------------------------------------------------|-----------------|
//! | give up files, sockets, privileges                                           | [`run_process`] |
//! | load the library once, and freeze it                                         | `Library::load` |
//! | run each script in a realm of its own, with `library/run.js` for its globals | `Library::run`  |
//! | lower its priority if it takes long, and stop it at its limits               | `Watch`         |
//! | start the engine again after a failed allocation                             | [`serve`]       |

mod crypto;
pub mod rego;

use super::{
    Failure, Limit, Limits, Thrown,
    wire::{self, Kind, Message},
};
use rquickjs::{
    CatchResultExt, Context, Ctx, Function, Module, Object, Persistent, Runtime, Value,
    context::{EvalOptions, intrinsic},
    convert::List,
    loader::{BuiltinLoader, BuiltinResolver},
    prelude::Func,
};
use rustix::{
    process::{Resource, Rlimit, getrlimit, setpriority_process, setrlimit},
    time::{ClockId, clock_gettime},
};
use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    io,
    os::{fd::AsFd, unix::net::UnixStream},
    rc::Rc,
    time::{Duration, Instant},
};

/// Modules of the library, with their paths below `library/`.
const MODULES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_library.rs"));

/// Tests of the library: tables of scripts, each a context of its own.
#[cfg(test)]
const TESTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/script_tests.rs"));
#[cfg(not(test))]
const TESTS: &[(&str, &str)] = &[];

/// File name of scripts in stack traces.
const SCRIPT: &str = "script";

/// Stack of a script, bytes.
const STACK: usize = 512 << 10;

/// Memory of the library, bytes, which does not count for scripts.
const LIBRARY: usize = 8 << 20;

/// Memory that realms of former scripts may take until it is collected, bytes. Each collection goes through the whole library.
const GARBAGE: usize = 16 << 20;

/// Runs after which their realms are collected. This happens between two runs: within one, it would count as processor
/// time of that script, and cost the process its priority and so its life.
const RUNS_PER_COLLECTION: usize = 64;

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

/// Largest number of scripts whose variables are remembered.
const MAX_KNOWN: usize = 256;

/// Priorities of a script after it has used so much processor time. Nearly all need less than the first, and run like any
/// request. With more endless scripts than processors, other requests still go first. A process cannot raise its
/// priority again, so it ends after the script.
const PRIORITIES: [(Duration, i32); 2] = [(Duration::from_millis(200), 15), (Duration::from_millis(20), 10)];

/// Runs the process that [`Launch::Process`](super::Launch::Process) starts: its standard input is the connection.
///
/// # Errors
/// If the connection breaks in the middle of a message.
pub fn run_process() -> io::Result<()> {
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    // Nothing here needs another file, socket or process, whatever a script makes of the engine.
    for resource in [Resource::Nofile, Resource::Nproc, Resource::Core, Resource::Fsize] {
        setrlimit(resource, Rlimit { current: Some(0), maximum: Some(0) })?;
    }
    rustix::thread::set_no_new_privs(true)?;
    run(&Rc::new(Watch { is_alone: true, ..Watch::new(socket) }))
}

/// Runs scripts until the node closes the connection.
///
/// # Errors
/// If the connection breaks in the middle of a message, or the engine does not start.
pub fn serve(socket: UnixStream) -> io::Result<()> {
    run(&Rc::new(Watch::new(socket)))
}

fn run(watch: &Rc<Watch>) -> io::Result<()> {
    let mut programs = rego::RegoPrograms::default();
    loop {
        let library = Library::load(watch).map_err(io::Error::other)?;
        for runs in (1..=RUNS_PER_COLLECTION).cycle() {
            let message = match watch.receive() {
                Ok(message) if matches!(message.kind, Kind::Run | Kind::Compile | Kind::Rego) => message,
                Ok(_) => return Err(io::Error::other("the node sent no script")),
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
                Err(error) => return Err(error),
            };
            let limits: Limits = serde_json::from_str(message.part(3))?;
            watch.begin(limits);
            library.runtime.set_memory_limit(LIBRARY + GARBAGE + limits.memory);
            library.runtime.set_gc_threshold(LIBRARY + GARBAGE);
            let ended = match message.kind {
                Kind::Compile => library.compile(message.part(1)),
                Kind::Rego => {
                    watch.with_memory_limit(|| programs.run(message.part(1), message.part(2), limits.processor))?
                }
                _ => library.run(message.part(0), message.part(1), message.part(2)),
            };
            watch.end();
            let is_last = watch.priority.get() > 0;
            let last = if is_last { wire::LAST } else { "" };
            match &ended {
                Ok(result) => watch.send(Kind::Done, &[result, last])?,
                Err(failure) => watch.send(Kind::Failed, &[&serde_json::to_string(failure)?, last])?,
            }
            if is_last {
                return Ok(());
            }
            // After a failed allocation, the engine may be in any state. Reactions to promises never run, and would
            // keep their realm for ever.
            if ended == Err(Failure::Stopped(Limit::Memory)) || library.runtime.is_job_pending() {
                break;
            }
            if runs == RUNS_PER_COLLECTION {
                library.runtime.run_gc();
            }
        }
    }
}

/// Connection to the node, and limits of the current run.
struct Watch {
    socket: RefCell<UnixStream>,
    /// Whether this process does nothing but run scripts.
    is_alone: bool,
    /// Priority that it was given; 0 for none.
    priority: Cell<i32>,
    limits: Cell<Limits>,
    began: Cell<Option<Instant>>,
    processor: Cell<Duration>,
    questions: Cell<usize>,
    lines: Cell<usize>,
    reached: Cell<Option<Limit>>,
}

/// Returns the processor time of this thread.
fn processor_time() -> Duration {
    let now = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(now.tv_sec.unsigned_abs(), u32::try_from(now.tv_nsec).unwrap_or_default())
}

impl Watch {
    fn new(socket: UnixStream) -> Self {
        Self {
            socket: RefCell::new(socket),
            is_alone: false,
            priority: Cell::default(),
            limits: Cell::default(),
            began: Cell::default(),
            processor: Cell::default(),
            questions: Cell::default(),
            lines: Cell::default(),
            reached: Cell::default(),
        }
    }

    fn begin(&self, limits: Limits) {
        self.limits.set(limits);
        self.processor.set(processor_time());
        self.questions.set(0);
        self.lines.set(0);
        self.reached.set(None);
        self.began.set(Some(Instant::now()));
        if self.is_alone {
            // The engine asks nobody while it sorts or searches something large: then the system ends the process.
            let used = clock_gettime(ClockId::ProcessCPUTime).tv_sec.unsigned_abs();
            let current = Some(used + limits.processor.as_secs() + 2);
            let _ = setrlimit(Resource::Cpu, Rlimit { current, maximum: None });
        }
    }

    /// Runs code that does not count its memory: the system refuses more than the limit, which ends the process.
    fn with_memory_limit<T>(&self, run: impl FnOnce() -> T) -> io::Result<T> {
        if !self.is_alone {
            return Ok(run());
        }
        let before = getrlimit(Resource::Data);
        let limit = (self.limits.get().memory as u64).min(before.current.unwrap_or(u64::MAX));
        setrlimit(Resource::Data, Rlimit { current: Some(limit), ..before })?;
        let result = run();
        setrlimit(Resource::Data, before)?;
        Ok(result)
    }

    fn end(&self) {
        self.began.set(None);
    }

    /// Whether the current run has to stop. The engine asks every few thousand steps, also within regular expressions.
    fn is_over(&self) -> bool {
        let Some(began) = self.began.get() else { return false };
        let limits = self.limits.get();
        let used = processor_time().saturating_sub(self.processor.get());
        if self.is_alone
            && let Some((_, priority)) = PRIORITIES.iter().find(|(after, _)| used >= *after)
            && self.priority.replace(*priority) != *priority
        {
            let _ = setpriority_process(None, *priority);
        }
        let reached = if began.elapsed() >= limits.time {
            Limit::Time
        } else if used >= limits.processor {
            Limit::Processor
        } else {
            return false;
        };
        self.reached.set(Some(reached));
        true
    }

    fn receive(&self) -> io::Result<Message> {
        wire::read(&mut *self.socket.borrow_mut())
    }

    fn send(&self, kind: Kind, parts: &[&str]) -> io::Result<()> {
        wire::write(&mut *self.socket.borrow_mut(), kind, parts)
    }

    /// Asks the node, and waits for the answer.
    fn ask(&self, name: &str, input: &str) -> Result<String, String> {
        let left = self.limits.get().questions.checked_sub(self.questions.get() + 1);
        left.ok_or("the script asks for too much")?;
        self.questions.set(self.questions.get() + 1);
        let broken = |error: io::Error| error.to_string();
        self.send(Kind::Ask, &[name, input]).map_err(broken)?;
        let answer = self.receive().map_err(broken)?;
        let text = answer.part(0).to_owned();
        if answer.kind == Kind::Answer { Ok(text) } else { Err(text) }
    }

    fn log(&self, level: &str, text: &str) {
        let lines = self.lines.get() + 1;
        if lines <= self.limits.get().lines {
            self.lines.set(lines);
            // A broken connection ends the process at its next message.
            let _ = self.send(Kind::Log, &[level, text]);
        }
    }
}

/// Library for scripts, loaded and frozen.
struct Library {
    functions: Functions,
    /// Variables that scripts declare, by source.
    known: RefCell<HashMap<String, String>>,
    watch: Rc<Watch>,
    _realm: Context,
    runtime: Runtime,
}

/// Functions of `library/run.js`.
struct Functions {
    begin: Persistent<Function<'static>>,
    declared: Persistent<Function<'static>>,
    describe: Persistent<Function<'static>>,
}

fn options() -> EvalOptions {
    let mut options = EvalOptions::default();
    options.strict = false;
    options.filename = Some(SCRIPT.into());
    options
}

impl Library {
    fn load(watch: &Rc<Watch>) -> Result<Self, String> {
        let failed = |error: rquickjs::Error| format!("the script engine does not start: {error}");
        let runtime = Runtime::new().map_err(failed)?;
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
        let realm = Context::full(&runtime).map_err(failed)?;
        let functions = realm.with(|ctx| {
            let loaded = load(&ctx, watch).catch(&ctx);
            loaded.map_err(|error| format!("the script library does not load: {error}"))
        })?;
        Ok(Self { functions, known: RefCell::default(), watch: watch.clone(), _realm: realm, runtime })
    }

    /// Returns the names of the variables that a script declares at its top level, as JSON. The engine finds them: it
    /// declares them all before the first statement, which ends the run here.
    fn variables(&self, source: &str) -> Result<String, Failure> {
        if let Some(known) = self.known.borrow().get(source) {
            return Ok(known.clone());
        }
        let names = self.in_new_realm(|ctx| {
            // The real run reports errors.
            let _ = ctx.eval_with_options::<Value<'_>, _>(format!("throw 0;{source}"), options());
            ctx.catch();
            self.functions.declared.clone().restore(ctx)?.call((ctx.globals(),))
        })?;
        let mut known = self.known.borrow_mut();
        if known.len() >= MAX_KNOWN {
            known.clear();
        }
        known.insert(source.to_owned(), names);
        Ok(known.get(source).cloned().unwrap_or_default())
    }

    /// Compiles a script without running it: a first line in front of it ends the run.
    fn compile(&self, source: &str) -> Result<String, Failure> {
        let compiled = self.in_new_realm(|ctx| {
            let ended = ctx.eval_with_options::<Value<'_>, _>(format!("throw 0;\n{source}"), options());
            let thrown = ctx.catch();
            match thrown.as_int() {
                Some(0) => Ok("null".to_owned()),
                _ => Err(ended.map_or_else(|_| ctx.throw(thrown), |_| rquickjs::Error::Unknown)),
            }
        });
        compiled.map_err(|failure| match failure {
            Failure::Threw { error } => {
                Failure::Threw { error: Thrown { line: error.line.saturating_sub(1), ..error } }
            }
            other => other,
        })
    }

    fn run(&self, context: &str, source: &str, input: &str) -> Result<String, Failure> {
        let variables = self.variables(source)?;
        self.in_new_realm(|ctx| {
            let begin = self.functions.begin.clone().restore(ctx)?;
            let finish: Function<'_> = begin.call((ctx.globals(), context, input, variables))?;
            let value: Value<'_> = ctx.eval_with_options(source, options())?;
            finish.call((value,))
        })
    }

    /// Runs `what` in a new realm, and describes what it throws.
    fn in_new_realm(
        &self,
        what: impl for<'js> FnOnce(&Ctx<'js>) -> rquickjs::Result<String>,
    ) -> Result<String, Failure> {
        let memory = |_| Failure::Stopped(Limit::Memory);
        let realm = Context::custom::<BuiltIns>(&self.runtime).map_err(memory)?;
        let ended = realm.with(|ctx| what(&ctx).map_err(|error| self.failure(&ctx, &error)));
        match ended {
            // Without memory for an error, the engine throws null.
            Err(Failure::Threw { error }) if error.message == "null" && self.is_full() => {
                Err(Failure::Stopped(Limit::Memory))
            }
            ended => ended,
        }
    }

    /// Whether nearly all memory is in use.
    fn is_full(&self) -> bool {
        let used = usize::try_from(self.runtime.memory_usage().malloc_size).unwrap_or_default();
        used > (LIBRARY + GARBAGE + self.watch.limits.get().memory) / 10 * 9
    }

    fn failure(&self, ctx: &Ctx<'_>, error: &rquickjs::Error) -> Failure {
        let thrown = ctx.catch();
        if let Some(limit) = self.watch.reached.get() {
            return Failure::Stopped(limit);
        }
        if !error.is_exception() {
            return Failure::Threw { error: Thrown { message: error.to_string(), ..Thrown::default() } };
        }
        let describe = || self.functions.describe.clone().restore(ctx)?.call::<_, String>((thrown,));
        let described = describe().ok().and_then(|text| serde_json::from_str::<Thrown>(&text).ok());
        match described {
            Some(error) if !error.is_memory() => Failure::Threw { error },
            _ => Failure::Stopped(self.watch.reached.get().unwrap_or(Limit::Memory)),
        }
    }
}

impl Thrown {
    /// Whether the engine threw this because it got no memory.
    fn is_memory(&self) -> bool {
        self.class == "InternalError" && self.message == "out of memory"
    }
}

/// Returns `[value, error]`. Exceptions are made by the library, which knows the realm of the script.
fn answer<T>(result: Result<T, impl Into<String>>) -> List<(Option<T>, Option<String>)> {
    match result {
        Ok(value) => List((Some(value), None)),
        Err(error) => List((None, Some(error.into()))),
    }
}

/// Loads the modules.
fn load<'js>(ctx: &Ctx<'js>, watch: &Rc<Watch>) -> rquickjs::Result<Functions> {
    let host = Object::new(ctx.clone())?;
    let asked = watch.clone();
    host.set("ask", Func::from(move |name: String, input: String| answer(asked.ask(&name, &input))))?;
    let logged = watch.clone();
    host.set("random", Func::from(|count: usize| answer(crypto::random(count))))?;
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
    module.get::<_, Function<'js>>("start")?.call::<_, ()>((host, module.get::<_, Value<'js>>("modules")?))?;
    let function = |name: &str| module.get::<_, Function<'js>>(name).map(|function| Persistent::save(ctx, function));
    Ok(Functions { begin: function("begin")?, declared: function("declared")?, describe: function("describe")? })
}
