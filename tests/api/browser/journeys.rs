//! Steps of a login.

use super::{Browser, LOGIN, link_in, page_tree};
use crate::support::{TestServer, journeys::PASSWORD};
use actix_web::{body::to_bytes, test::TestRequest};
use quorate_authn::journey::{
    auth_id,
    callback::{self, AttributeType, Callback, Message, PhonePrompt, Validation, filled, parse_responses},
    prompt::Prompt,
};
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use quorate_pages::Frame;
use quorate_raft::RealmPath;
use quorate_web::login::page::Step;
use serde_json::{Value, json};

#[apply(async_test!)]
async fn name_and_password_lead_to_where_people_wanted_to_go() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Example&goto=/am/elsewhere")).await;
    page.assert_says("autocomplete=\"username\"");
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    page.assert_says("value=\"demo\" dir=\"auto\" autocomplete=\"username\" readonly");
    page.assert_says("autocomplete=\"current-password\"");
    let done = browser.fill(&page, &[("IDToken1", PASSWORD)]).await;
    // A redirect after a form could be stopped by `form-action`.
    assert_eq!((done.status, done.leads_to(), browser.user().as_deref()), (200, "/am/elsewhere", Some("demo")));
    done.assert_says("href=\"/am/elsewhere\"");
    // Whoever is signed in goes on at once.
    let again = browser.open(&format!("{LOGIN}?goto=/am/elsewhere")).await;
    assert_eq!((again.status, again.leads_to()), (302, "/am/elsewhere"));
    assert!(browser.open(&format!("{LOGIN}?ForceAuth=true")).await.asks("IDToken1"));

    let other = Browser::new(&server);
    let page = other.open(&format!("{LOGIN}?service=Page")).await;
    page.assert_says("<h1>Welcome &#60;b&#62;here&#60;/b&#62;</h1>");
    let done = other.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await;
    assert_eq!((done.leads_to(), other.user().as_deref()), ("/am/console", Some("demo")));
}

#[apply(async_test!)]
async fn nobody_learns_which_names_exist() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let address = format!("{LOGIN}?service=Page");
    let mut lengths = Vec::new();
    for name in ["demo", "nemo"] {
        let browser = Browser::new(&server);
        let page = browser.open(&address).await;
        let page = browser.fill(&page, &[("IDToken1", name), ("IDToken2", "wrong")]).await;
        page.assert_says("User name or password is not right");
        assert_eq!((page.status, page.fields["IDToken1"].as_str(), page.fields["IDToken2"].as_str()), (200, name, ""));
        page.assert_says("<title>Error:");
        lengths.push(page.shown().replace(name, "").replace(&page.fields["authId"], "").len());
        let done = browser.fill(&page, &[("IDToken2", PASSWORD)]).await;
        assert_eq!(browser.user().is_some(), name == "demo", "{}", done.status);
    }
    assert_eq!(lengths[0], lengths[1]);
}

#[apply(async_test!)]
async fn after_too_many_attempts_the_page_says_when_to_come_back() {
    let server = TestServer::for_journeys().await;
    page_tree(&server).await;
    let browser = Browser::new(&server);
    let mut page = browser.open(&format!("{LOGIN}?service=Page")).await;
    for _ in 0..10 {
        page = browser.fill(&page, &[("IDToken1", "demo"), ("IDToken2", "wrong")]).await;
        if page.status == 429 {
            break;
        }
    }
    assert_eq!(page.status, 429);
    page.assert_says("Try again in");
    page.assert_says("href=\"/am/UI/Login?service=Page\"");
    assert!(page.headers.contains_key("retry-after"));
}

#[apply(async_test!)]
async fn one_time_passwords_are_registered_and_asked_for() {
    let server = TestServer::for_journeys().await;
    let registration = json!({"issuer": "Example", "accountName": "USERNAME", "generateRecoveryCodes": true});
    let verifier = json!({"isRecoveryCodeAllowed": true});
    let verified = [
        ("successOutcome", "SUCCESS"),
        ("failureOutcome", "verify"),
        ("notRegisteredOutcome", "register"),
        ("recoveryCodeOutcome", "recover"),
    ];
    server
        .tree(
            "Oath",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "verify")]),
                ("verify", "OathTokenVerifierNode", verifier, &verified),
                (
                    "register",
                    "OathRegistrationNode",
                    registration,
                    &[("successOutcome", "codes"), ("failureOutcome", "FAILURE")],
                ),
                ("codes", "RecoveryCodeDisplayNode", json!({}), &[("outcome", "verify")]),
                (
                    "recover",
                    "RecoveryCodeCollectorDecisionNode",
                    json!({}),
                    &[("true", "SUCCESS"), ("false", "FAILURE")],
                ),
            ],
        )
        .await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Oath")).await;
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    page.assert_says("<svg class=\"qr\"");
    assert_eq!(page.header("cache-control").expect("a header"), "no-store", "a secret is on the page");
    let page = browser.fill(&page, &[("IDToken3", "0")]).await;
    let codes: Vec<&str> = page.shown().split("<li>").skip(1).filter_map(|rest| rest.split("</li>").next()).collect();
    assert!(codes.len() >= 8, "{}", page.shown());
    let page = browser.fill(&page, &[]).await;
    page.assert_says("inputmode=\"numeric\"");
    let wrong = browser.fill(&page, &[("IDToken1", "12 34 56"), ("IDToken2", "0")]).await;
    wrong.assert_says("That code is not right");
    let page = browser.fill(&wrong, &[("IDToken1", ""), ("IDToken2", "1")]).await;
    page.assert_says("Recovery code");
    browser.fill(&page, &[("IDToken1", codes[0])]).await;
    assert_eq!(browser.user().as_deref(), Some("demo"));
}

/// The script asks for a passkey. Without it, the form says that the browser cannot.
#[apply(async_test!)]
async fn passkeys_are_asked_for_by_a_script() {
    let server = TestServer::for_journeys().await;
    for as_script in [true, false] {
        let plan = [
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "create")][..]),
            ("create", "WebAuthnRegistrationNode", json!({"asScript": as_script}), &[("unsupported", "password")]),
            ("password", "PasswordCollectorNode", json!({}), &[("outcome", "FAILURE")]),
        ];
        server.tree("Passkey", &plan).await;
        let browser = Browser::new(&server);
        let page = browser.open(&format!("{LOGIN}?service=Passkey")).await;
        let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
        page.assert_says("webauthn_registration");
        page.assert_says("This browser can’t use passkeys");
        assert!(!page.says("navigator.credentials"), "scripts of nodes are for other clients");
        let (_, address) = page.text.split_once("type=\"module\" src=\"").expect("a script");
        let address = address.split('"').next().expect("its address");
        let script = browser.open(address).await;
        assert_eq!(
            (script.status, script.header("content-type").expect("a header")),
            (200, "text/javascript;charset=UTF-8")
        );
        assert_eq!(browser.open(&format!("{address}x")).await.status, 404, "the script of another version");
        let page = browser.fill(&page, &[]).await;
        page.assert_says("autocomplete=\"current-password\"");
    }
}

/// Without script, the browser asks again by itself.
#[apply(async_test!)]
async fn waiting_ends_by_itself() {
    let server = TestServer::for_journeys().await;
    let plan = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "wait")][..]),
        (
            "wait",
            "PollingWaitNode",
            json!({"secondsToWait": 5, "exitable": true}),
            &[("DONE", "SUCCESS"), ("EXITED", "FAILURE")],
        ),
    ];
    server.tree("Wait", &plan).await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Wait&goto=/am/there")).await;
    let again = |page: &super::Page| {
        let (_, refresh) = page.text.split_once("http-equiv=\"refresh\" ").expect("a refresh");
        let content = super::attribute(&format!(" {refresh}"), "content").expect("its content");
        content.split_once(";url=").expect("an address").1.to_owned()
    };
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    page.assert_says("data-wait=\"5\"");
    let page = browser.open(&again(&page)).await;
    page.assert_says("Check now");
    server.advance_clock(6).await;
    let stranger = Browser::new(&server);
    assert!(stranger.open(&again(&page)).await.asks("first"), "the address alone is worth nothing");
    let done = browser.open(&again(&page)).await;
    assert_eq!((done.leads_to(), browser.user().as_deref()), ("/am/there", Some("demo")));

    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Wait")).await;
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    assert!(browser.fill(&page, &[("IDToken2", "0")]).await.asks("first"), "the way out was taken");
}

/// One callback of each type that nodes can send.
fn callbacks() -> Vec<Callback> {
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
    let hostile = "</form><script>alert(1)</script>";
    let validation = || Validation {
        failed: vec![json!({"policyRequirement": "MIN_LENGTH", "params": {"minLength": 8}}).to_string()],
        ..Validation::default()
    };
    let attribute = |of, name: &str, value: Value| Callback::attribute(of, name, name, true, value, validation());
    let data = json!({"SAMLRequest": "x"}).as_object().cloned();
    vec![
        Callback::name(hostile, ""),
        Callback::password("Password"),
        Callback::choice("Which?", &texts(&["one", hostile]), 1),
        Callback::confirmation("Sure?", &texts(&["Yes", "No"]), 1),
        Callback::text_input("Text", hostile),
        Callback::text_output(Message::Warning, hostile),
        Callback::text_output(Message::Script, "alert(1)"),
        Callback::suspended_text_output(Message::Information, "Look into your mail"),
        Callback::hidden_value("id", "value"),
        Callback::polling_wait(8000, "Please wait"),
        Callback::exit_option("Exit"),
        Callback::redirect("https://idp.example/", None, false),
        Callback::redirect("https://idp.example/post", data, false),
        Callback::metadata(serde_json::Map::new()),
        Callback::language("en", "GB"),
        Callback::validated_username("Username", "", validation()),
        Callback::validated_password("Password", false, validation()),
        attribute(AttributeType::Text, "mail", json!("")),
        attribute(AttributeType::Number, "age", json!(7)),
        attribute(AttributeType::Flag, "news", json!(true)),
        Callback::kba_create("Question", &texts(&["Pet?"]), false),
        Callback::terms("1", hostile, "2026"),
        Callback::select_idp(json!([{"provider": "a", "uiConfig": {"buttonDisplayName": "A & Co"}}])),
        Callback::idp([(); 9].map(|()| json!("x"))),
        Callback::device_profile(true, false, "Device"),
        Callback::consent_mapping([(); 8].map(|()| json!("x"))),
        Callback::captcha("key", ("https://x", "g"), false, true),
        Callback::device_binding(("id=demo", "demo"), "NONE", "x", &PhonePrompt::default()),
        Callback::device_signing_verifier(None, "x", &PhonePrompt::default()),
    ]
}

/// A form says what an SDK would say: each field that a page shows is read by the engine.
#[apply(async_test!)]
async fn every_callback_has_a_control_that_answers_it() {
    let server = TestServer::for_journeys().await;
    let request = TestRequest::get().uri(LOGIN).to_http_request();
    let frame = Frame::of(&server.app, &RealmPath::root(), &request, None);
    for callback in callbacks() {
        let (name, asked) = (callback.kind().name(), [callback.asked()]);
        let prompt = Prompt { callbacks: vec![callback], ..Prompt::default() };
        let step = Step {
            action: LOGIN,
            fields: Vec::new(),
            prompt: &prompt,
            client: None,
            username: None,
            name: None,
            problem: None,
            again: None,
            restart: LOGIN,
            cancel: None,
        };
        let body = to_bytes(step.page(&frame).into_body()).await.expect("a page");
        let text = String::from_utf8(body.into()).expect("text");
        assert!(!text.contains("<script>alert") && !text.contains("</form><script"), "{name}");
        let (_, fields) = crate::support::browser::form(&text);
        let sent = filled(&asked, |field| fields.get(field).map(String::as_str));
        assert!(parse_responses(&asked, Some(&sent)).is_ok(), "{name}: {sent} in {text}");
    }
}

/// The same journey through both doors gives the same result.
#[apply(async_test!)]
async fn forms_and_sdks_get_the_same_answers() {
    let server = TestServer::for_journeys().await;
    let choices = json!({"choices": ["in", "out"], "prompt": "Where?"});
    let attributes = json!({"message": {"en": "Hello"}, "messageYes": {"en": "Fine"}, "stateField": "answer"});
    let plan = [
        ("choose", "ChoiceCollectorNode", choices, &[("in", "message"), ("out", "FAILURE")][..]),
        ("message", "MessageNode", attributes, &[("true", "name"), ("false", "FAILURE")]),
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "SUCCESS")]),
    ];
    server.tree("Both", &plan).await;
    for (choice, yes) in [("0", "0"), ("0", "1"), ("1", "0")] {
        let browser = Browser::new(&server);
        let mut page = browser.open(&format!("{LOGIN}?service=Both")).await;
        let mut step = server.start_journey("Both").await;
        for values in [&[("IDToken1", choice)][..], &[("IDToken2", yes)], &[("IDToken1", "demo")]] {
            if !page.asks("authId") || step.status != 200 {
                break;
            }
            let opened =
                auth_id::open(&server.app, &RealmPath::root(), &page.fields["authId"], server.app.views().now());
            let asked = opened.expect("a step").journey.asked;
            let kinds: Vec<&str> = asked.iter().map(callback::SentCallback::kind).collect();
            assert_eq!(kinds, crate::support::journeys::types(&step));
            let texts: Vec<Value> = values.iter().map(|(_, value)| json!(value)).collect();
            page = browser.fill(&page, values).await;
            step = server.submit(&step, &texts).await;
        }
        assert_eq!(browser.user().is_some(), step.status == 200, "{choice} {yes}: {}", step.text);
    }
}

/// Registration as a person without script does it: a page, a mistake, an account.
#[apply(async_test!)]
async fn people_register_on_a_page() {
    let server = TestServer::for_journeys().await;
    server.registration().await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Registration&goto=/am/elsewhere")).await;
    for text in
        ["autocomplete=\"email\"", "autocomplete=\"given-name\"", "type=\"checkbox\"", "autocomplete=\"new-password\""]
    {
        page.assert_says(text);
    }
    let filled = [
        ("IDToken1", "nora"),
        ("IDToken2", "Nora"),
        ("IDToken3", "Lie"),
        ("IDToken4", "nowhere"),
        ("IDToken6", PASSWORD),
    ];
    let mut page = browser.fill(&page, &filled).await;
    assert_eq!((page.fields["IDToken2"].as_str(), page.fields["IDToken4"].as_str()), ("Nora", "nowhere"));
    // A browser sends no field for a box that is not ticked.
    page.fields.remove("IDToken5");
    let again = [("IDToken1", "nora"), ("IDToken4", "nora@example.com"), ("IDToken6", PASSWORD)];
    let done = browser.fill(&page, &again).await;
    assert_eq!((done.leads_to(), browser.user().as_deref()), ("/am/elsewhere", Some("nora")), "{}", done.shown());
    assert_eq!(server.profile("nora")["_managedObject"], json!({"preferences": {"marketing": false}}));
    // A name that is taken is named as the reason.
    let other = Browser::new(&server);
    let page = other.open(&format!("{LOGIN}?service=Registration")).await;
    let refused = other.fill(&page, &[&filled[..3], &again[1..]].concat()).await;
    refused.assert_says("This user name is taken.");
}

#[apply(async_test!)]
async fn links_in_mails_lead_on_but_only_by_their_button() {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    server.use_smtp(&smtp).await;
    server.store_user("demo", json!({"mail": ["demo@example.com"]})).await;
    server
        .tree(
            "Reset",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "mail")]),
                ("mail", "EmailSuspendNode", json!({"objectLookup": true}), &[("outcome", "password")]),
                ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
                ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
            ],
        )
        .await;
    let browser = Browser::new(&server);
    let page = browser.open(&format!("{LOGIN}?service=Reset&goto=/am/elsewhere")).await;
    let page = browser.fill(&page, &[("IDToken1", "demo")]).await;
    page.assert_says("<h1>Check your mail</h1>");
    assert!(page.fields.is_empty(), "there is nothing to answer");

    let letter = smtp.message(1).await;
    let link = link_in(&letter);
    // Scanners of mails open links, too.
    for _ in 0..3 {
        Browser::new(&server).open(&link).await.assert_says("<h1>Continue in this browser?</h1>");
    }
    // A form of another site has no proof.
    let stranger = Browser::new(&server);
    let page = stranger.fill(&stranger.open(&link).await, &[("csrf", "x")]).await;
    page.assert_says("<h1>Continue in this browser?</h1>");
    // The link may be opened in another browser.
    let phone = Browser::new(&server);
    let page = phone.fill(&phone.open(&link).await, &[]).await;
    page.assert_says("autocomplete=\"current-password\"");
    assert!(!page.action.contains("suspendedId"), "{}", page.action);
    phone.open(&link).await.assert_says("This link does not work any more");
    let done = phone.fill(&page, &[("IDToken1", PASSWORD)]).await;
    assert_eq!((done.leads_to(), phone.user().as_deref()), ("/am/elsewhere", Some("demo")));
}
