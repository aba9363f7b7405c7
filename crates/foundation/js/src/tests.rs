//! Runs of small scripts on threads of this process.

use super::*;
use serde_json::json;
use std::cell::RefCell;

/// Host that repeats questions, refuses `no`, and keeps log lines.
#[derive(Default)]
struct Echo(RefCell<Vec<String>>);

impl Host for Echo {
    async fn ask(&self, name: &str, input: Value) -> Result<Value, String> {
        if name == "no" { Err("refused".into()) } else { Ok(json!([name, input])) }
    }

    fn log(&self, level: Level, text: &str) {
        self.0.borrow_mut().push(format!("{level:?} {text}"));
    }
}

fn job(source: &str) -> Job<'static> {
    let (input, setting) = (json!({"n": 2}), Value::Null);
    Job { context: "value", source: source.into(), input, setting, limits: Limits::default(), depth: 0 }
}

async fn result(source: &str) -> Result<Value, Failure> {
    Engine::new(Launch::Thread).run(&job(source), &Echo::default()).await
}

/// Tables of scripts with their results, in `library/tests`: `[what it shows, source, result]`. Each table is a context.
async fn tables(engine: &Engine) -> Value {
    let job = Job { context: "tables", ..job("tables()") };
    engine.run(&job, &Echo::default()).await.expect("tables")
}

#[tokio::test]
async fn scripts_see_what_rhino_showed_them() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let mut wrong = Vec::new();
    for (table, tests) in tables(&engine).await.as_object().expect("tables") {
        for source in tests["refused"].as_array().expect("sources") {
            let job = Job { context: table, ..job(source.as_str().expect("a script")) };
            let ended = engine.run(&job, &host).await;
            if !matches!(&ended, Err(Failure::Threw { error }) if error.class == "SyntaxError") {
                wrong.push(format!("{table}: {source} is not refused: {ended:?}"));
            }
        }
        for row in tests["rows"].as_array().expect("rows") {
            let job = Job { context: table, ..job(row[1].as_str().expect("a script")) };
            let ended = engine.run(&job, &host).await;
            if ended != Ok(row[2].clone()) {
                wrong.push(format!("{table}: {}: {ended:?}, not {}", row[0], row[2]));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test]
async fn a_condition_whose_result_is_no_boolean_fails() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    for source in ["authorized = 'true'", "authorized = 1", "authorized = {}"] {
        let failure = engine.run(&Job { context: "policy", ..job(source) }, &host).await.expect_err(source);
        assert!(failure.to_string().contains("authorized must be true or false"), "{source}: {failure}");
    }
}

#[tokio::test]
async fn a_script_returns_its_last_value() {
    assert_eq!(result("var x = n + 1; (function () { return {x: x} }()) // the end").await, Ok(json!({"x": 3})));
}

#[tokio::test]
async fn errors_name_their_place() {
    for (source, expected) in [
        ("var a = 1;\nnothing.x", "ReferenceError: nothing is not defined (line 2, column 1)"),
        ("var a = 1;\n  a b", "SyntaxError: expecting ';' (line 2, column 5)"),
        ("var a = 1;\nString(a);\n\nthrow 'text'", "string: text (line 4, column 7)"),
        ("throw new java.lang.RuntimeException('no')", "java.lang.RuntimeException: no (line 1, column 11)"),
        (
            "new java.util.Foo()",
            "TypeError: [JavaPackage java.util.Foo] is not a function, it is object. (line 1, column 5)",
        ),
    ] {
        assert_eq!(result(source).await.expect_err(source).to_string(), expected, "{source}");
    }
}

#[tokio::test]
async fn a_script_is_compiled_without_running() {
    let engine = Engine::new(Launch::Thread);
    let compiled = async |source: &str| engine.compile(&job(source)).await.map_err(|failure| failure.to_string());
    assert_eq!(compiled("while (true) {}").await, Ok(()));
    assert_eq!(compiled("with (a) { b = 010 } <!-- old\n--> older").await, Ok(()));
    assert_eq!(compiled("").await, Ok(()));
    for (source, expected) in [
        ("var a = ;", "SyntaxError: unexpected token in expression: ';' (line 1, column 9)"),
        ("var a = 1;\r\n  a b", "SyntaxError: expecting ';' (line 2, column 5)"),
        ("return 1", "SyntaxError: return not in a function (line 1, column 1)"),
        ("'open", "SyntaxError: unexpected end of string (line 1, column 1)"),
        ("for each (var x in y) {}", "SyntaxError: Unexpected identifier 'each' (line 1, column 5)"),
    ] {
        assert_eq!(compiled(source).await, Err(expected.into()), "{source}");
    }
    let deep = compiled(&"(".repeat(1 << 17)).await;
    assert_eq!(deep, Err("RangeError: Maximum call stack size exceeded".to_owned()));
}

#[tokio::test]
async fn limits_end_scripts_and_the_engine_goes_on() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let brief = Duration::from_millis(50);
    // Only one limit can be reached, however busy the machine is.
    let long = Duration::from_secs(600);
    let patient = Limits { time: long, processor: long, memory: 4 << 20, ..Limits::default() };
    for (source, limits, expected) in [
        ("while (true) {}", Limits { processor: brief, ..patient }, Failure::Stopped(Limit::Processor)),
        (
            "while (true) try { while (true) {} } catch (e) {}",
            Limits { time: brief, ..patient },
            Failure::Stopped(Limit::Time),
        ),
        (
            "/^(a+)+$/.test('aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!')",
            Limits { processor: brief, ..patient },
            Failure::Stopped(Limit::Processor),
        ),
        (
            "var a = []; while (true) a.push(new Array(1000000).join(a.length))",
            patient,
            Failure::Stopped(Limit::Memory),
        ),
        ("var a = []; while (true) a.push({})", patient, Failure::Stopped(Limit::Memory)),
    ] {
        let job = Job { limits, ..job(source) };
        assert_eq!(engine.run(&job, &host).await, Err(expected), "{source}");
        assert_eq!(engine.run(&self::job("n"), &host).await, Ok(json!(2)), "after {source}");
    }
    let deep = engine.run(&job("(function f() { f() })()"), &host).await.expect_err("too deep");
    assert!(deep.to_string().starts_with("RangeError"), "{deep}");
    assert_eq!(engine.run(&Job { depth: MAX_DEPTH, ..job("n") }, &host).await, Err(Failure::TooDeep));
}

#[tokio::test]
async fn no_script_changes_the_next_one() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let vandal = "leaked = 1; Array.prototype.map = null; String.prototype.x = 1; Object.prototype.x = 1; JSON.parse = null;
        var set = new java.util.HashSet(['a']), objects = [set, set.toArray(), set.iterator().next(), java.util.HashSet];
        objects.forEach(function (object) {
            for (; object; object = Object.getPrototypeOf(object)) {
                Object.getOwnPropertyNames(object).forEach(function (name) { try { object[name] = 1 } catch (e) {} });
                try { object.leaked = 1 } catch (e) {}
            }
        }); 1";
    let witness = "var set = new java.util.HashSet(['a']);
        [typeof leaked, [1].map(String)[0], 'a'.x, {}.x, set.size(), set.leaked, set.toArray().map(String)[0], set.toArray().leaked]";
    let before = engine.run(&job(witness), &host).await;
    assert_eq!(engine.run(&job(vandal), &host).await, Ok(json!(1)));
    assert_eq!(engine.run(&job(witness), &host).await, before);
    assert_eq!(before, Ok(json!(["undefined", "1", null, null, 1, null, "a", null])));
}

#[tokio::test]
async fn the_accessors_of_globals_carry_nothing_to_the_next_script() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let source = "var shared = Object.getOwnPropertyDescriptor(this, 'n'), seen = [shared.get.x, shared.set.x, n];
        shared.get.x = shared.set.x = 1; shared.set(0); seen";
    for n in 1..3 {
        let job = Job { input: json!({"n": n}), ..job(source) };
        assert_eq!(engine.run(&job, &host).await, Ok(json!([null, null, n])));
    }
}

/// The library's realm is shared, and scripts reach its built-in objects through the values that it gives them.
#[tokio::test]
async fn shared_objects_carry_nothing_to_the_next_script() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let source = "var iterator = new java.util.HashSet(['a']).toArray().values(), Shared = iterator.constructor, error;
        try { java.util.Arrays.copyOfRange(null) } catch (e) { error = e }
        var found = new Set([Math.random, error, java.util.Base64.getEncoder(), java.util.Locale.US, iterator.drop(0),
            Shared.concat(), Shared.from({next() {}}), new java.util.HashMap({a: 1}).entrySet().iterator().next(),
            new javax.security.auth.callback.ConfirmationCallback(0, 0, 0).shown({}).options]);
        var seen = [error.constructor.prepareStackTrace, error.constructor.stackTraceLimit];
        for (var object of found) {
            if (Object.getPrototypeOf(object)) found.add(Object.getPrototypeOf(object));
            seen.push(Object.getOwnPropertyDescriptor(object, 'leaked'));
        }
        for (var object of found) Reflect.defineProperty(object, 'leaked', {value: 1});
        error.constructor.prepareStackTrace = error.constructor.stackTraceLimit = 1;
        [Shared === Iterator, error instanceof Error, seen.filter(Boolean).length]";
    for _ in 0..2 {
        assert_eq!(engine.run(&job(source), &host).await, Ok(json!([false, false, 0])));
    }
}

#[tokio::test]
async fn stack_traces_expose_no_functions_of_the_library() {
    let source = "Error.prepareStackTrace = function (error, sites) { return sites }; typeof new Error().stack";
    assert_eq!(result(source).await, Ok(json!("string")));
}

#[tokio::test]
async fn users_of_a_journey_do_not_reach_the_next_script() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    engine.run(&Job { context: "decision", ..job("outcome = 'true'") }, &host).await.expect("a result");
    let source = "com.sun.identity.idm.IdUtils.getIdentity('ann')";
    let failure = engine.run(&job(source), &host).await.expect_err("no journey");
    assert!(failure.to_string().starts_with("TypeError: cannot read property 'getIdentity' of undefined"), "{failure}");
}

#[tokio::test]
async fn memory_of_former_scripts_does_not_count() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let kept = "var much = new java.lang.String('x'.repeat(30 << 20)); 1";
    // QuickJS never frees a value that this setter replaces.
    let leaked = "Error.stackTraceLimit = 'x'.repeat(30 << 20); Error.stackTraceLimit = 10; 1";
    for source in [kept, kept, leaked, kept] {
        assert_eq!(engine.run(&job(source), &host).await, Ok(json!(1)), "{source}");
    }
    let too_much = engine.run(&job("'x'.repeat(35 << 20).length"), &host).await;
    assert_eq!(too_much, Err(Failure::Stopped(Limit::Memory)));
}

#[tokio::test]
async fn promises_of_former_scripts_take_no_memory() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let source = "var much = 'x'.repeat(20 << 20); Promise.resolve().then(function () { return much }); 1";
    for _ in 0..4 {
        assert_eq!(engine.run(&job(source), &host).await, Ok(json!(1)));
    }
}

#[tokio::test]
async fn each_run_declares_its_own_names_and_draws_its_own_numbers() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    let job = job("let first = typeof seen; const all = [first, Math.random()]; class C {} seen = 1; all");
    let mut drawn = Vec::new();
    for _ in 0..4 {
        let result = engine.run(&job, &host).await.expect("a result");
        let number = result[1].as_f64().expect("a number");
        assert!(result[0] == "undefined" && (0.0..1.0).contains(&number) && !drawn.contains(&number), "{result}");
        drawn.push(number);
    }
}

#[tokio::test]
async fn more_scripts_run_than_are_cached() {
    let (engine, host) = (Engine::new(Launch::Thread), Echo::default());
    for n in (0..300).chain(0..3) {
        let job = Job { setting: json!({"k": n % 2}), ..job(&format!("k + ' {}'", n / 2)) };
        assert_eq!(engine.run(&job, &host).await, Ok(json!(format!("{} {}", n % 2, n / 2))));
    }
}

/// Host that never answers.
struct Silent;

impl Host for Silent {
    async fn ask(&self, _: &str, _: Value) -> Result<Value, String> {
        std::future::pending().await
    }

    fn log(&self, _: Level, _: &str) {}
}

#[tokio::test]
async fn a_request_that_is_given_up_leaves_the_next_script_its_own_answers() {
    let engine = Engine::new(Launch::Thread);
    let setting = json!({"script": {"id": "1", "name": "s", "levels": []}, "realm": "/", "classes": {"allowed": [], "forbidden": []}});
    let asking = |name: &str| {
        let source = format!("function f() {{ return [requestProperties.get('realm') + ' {name}'] }}");
        let input =
            json!({"request": true, "function": "f", "requestedScopes": [], "defaultScopes": [], "allowedScopes": []});
        Job { context: "OAUTH2_VALIDATE_SCOPE", input, setting: setting.clone(), ..job(&source) }
    };
    for pause in [0, 1, 20, 300] {
        let given_up = asking("given up");
        tokio::time::timeout(Duration::from_millis(pause), engine.run(&given_up, &Silent)).await.expect_err("waits");
        tokio::time::sleep(Duration::from_millis(20)).await;
        assert_eq!(engine.run(&asking("next"), &InAlpha).await, Ok(json!(["/alpha next"])));
    }
}

/// Host that holds back a request.
struct InAlpha;

impl Host for InAlpha {
    async fn ask(&self, name: &str, input: Value) -> Result<Value, String> {
        assert_eq!((name, input), ("input", json!({"name": "request"})));
        Ok(json!({"uri": "/", "realm": "/alpha"}))
    }

    fn log(&self, _: Level, _: &str) {}
}

/// Host that has nothing.
struct Nothing;

impl Host for Nothing {
    async fn ask(&self, _: &str, _: Value) -> Result<Value, String> {
        Err("there is nothing".into())
    }

    fn log(&self, _: Level, _: &str) {}
}

#[tokio::test]
async fn an_error_of_the_host_is_an_exception_of_the_script() {
    let input = json!({"script": {"id": "1", "name": "s", "levels": []}, "realm": "/", "function": "f",
        "classes": {"allowed": ["*"], "forbidden": []}, "requestedScopes": [], "defaultScopes": [], "allowedScopes": []});
    let source = "function f() {
        try { systemEnv.getProperty('esv.x'); } catch (e) { return [e instanceof Error, e.javaException.getMessage()]; }
    }";
    let job = Job { context: "OAUTH2_VALIDATE_SCOPE", input, ..job(source) };
    assert_eq!(Engine::new(Launch::Thread).run(&job, &Nothing).await, Ok(json!(["true", "there is nothing"])));
}

/// Host that notes its questions and log lines.
#[derive(Default)]
struct Noting(RefCell<Vec<String>>);

impl Host for Noting {
    async fn ask(&self, name: &str, _: Value) -> Result<Value, String> {
        self.0.borrow_mut().push(format!("asks for {name}"));
        Ok(json!({"uri": "/", "realm": "/alpha"}))
    }

    fn log(&self, _: Level, text: &str) {
        self.0.borrow_mut().push(text.to_owned());
    }
}

#[tokio::test]
async fn scripts_that_come_together_each_have_their_own_result_and_their_effects_once() {
    let engine = Engine::new(Launch::Thread);
    let setting = json!({"script": {"id": "1", "name": "s", "levels": ["error"]}, "realm": "/", "function": "f",
        "classes": {"allowed": [], "forbidden": []}, "defaultScopes": [], "allowedScopes": []});
    let (short, asking) = ("", "try { requestProperties.get('realm') } catch (e) { return ['caught'] }");
    let (long, failing) = ("for (var i = 0; i < 300000; i++);", "throw String(own);");
    let one = async |(n, middle): (usize, &str)| {
        let source = format!(
            "function f() {{ var own = requestedScopes.toArray()[0]; logger.error(own); {middle} return [own] }}"
        );
        let (input, host) = (json!({"request": true, "requestedScopes": [n.to_string()]}), Noting::default());
        let job = Job { context: "OAUTH2_VALIDATE_SCOPE", input, setting: setting.clone(), ..job(&source) };
        let result = engine.run(&job, &host).await.map_err(|failure| failure.to_string());
        assert_eq!(
            result,
            if middle == failing {
                Err(format!("string: {n} (line 1, column 88)"))
            } else {
                Ok(json!([n.to_string()]))
            }
        );
        let asked = (middle == asking).then(|| "asks for input".to_owned());
        assert_eq!(host.0.take(), [n.to_string()].into_iter().chain(asked).collect::<Vec<_>>());
    };
    let mix = [short, asking, short, long, short, failing, short, short];
    futures_util::future::join_all(mix.into_iter().cycle().take(40).enumerate().map(one)).await;
}
