//! People at a browser without script: they open pages, fill in forms and follow where these lead.

use crate::support::journeys::{Am, PASSWORD, Plan};
use actix_web::{
    App,
    body::to_bytes,
    cookie::Cookie,
    middleware::from_fn,
    test::{TestRequest, init_service},
    web,
};
use quorate::web as browser;
use quorate_app::{app::mail::mock_smtp::Arrived, identity::caller};
use quorate_oauth2 as oauth2;
use quorate_raft::{Command, Kind, RealmPath};
use quorate_rest::registration;
use serde_json::json;
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    sync::atomic::Ordering,
};

mod account;
mod console;
mod journeys;
mod returning;
mod self_service;
pub(crate) mod social_login;

/// Address of the login page.
const LOGIN: &str = "/am/UI/Login";

/// A browser with its cookies.
struct Browser<'a> {
    am: &'a Am,
    cookies: RefCell<BTreeMap<String, String>>,
}

/// A page, and what its form would send.
struct Page {
    status: u16,
    headers: BTreeMap<String, String>,
    text: String,
    action: String,
    fields: BTreeMap<String, String>,
}

impl Page {
    /// Returns the address to which the page leads by itself.
    fn leads_to(&self) -> &str {
        let header = |name: &str| self.headers.get(name).map(String::as_str);
        header("refresh")
            .and_then(|refresh| refresh.split_once("url="))
            .map(|(_, to)| to)
            .or(header("location"))
            .unwrap_or_default()
    }

    fn says(&self, text: &str) -> bool {
        self.text.contains(text)
    }

    #[track_caller]
    fn assert_says(&self, text: &str) {
        assert!(self.says(text), "{text:?} is not in {}", self.shown());
    }

    /// The part that people see.
    fn shown(&self) -> &str {
        self.text.split_once("<main>").map_or(&self.text, |(_, main)| main.split("</main>").next().unwrap_or(main))
    }

    fn asks(&self, name: &str) -> bool {
        self.fields.contains_key(name)
    }
}

fn unescaped(text: &str) -> String {
    let pairs = [("&#60;", "<"), ("&#62;", ">"), ("&#34;", "\""), ("&#39;", "'"), ("&#38;", "&")];
    pairs.into_iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

/// Returns the value of an attribute of a tag.
fn attribute(tag: &str, name: &str) -> Option<String> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next().map(unescaped)
}

/// Returns address and fields of the first form that is posted.
fn form(text: &str) -> (String, BTreeMap<String, String>) {
    let Some((_, form)) = text.split_once("<form method=\"post\"") else { return Default::default() };
    let form = form.split("</form>").next().unwrap_or_default();
    let inputs = form.split("<input").skip(1).map(|input| input.split('>').next().unwrap_or_default());
    let filled = inputs.filter(|input| !input.contains("type=\"radio\"") || input.contains(" checked"));
    let pairs =
        filled.filter_map(|input| Some((attribute(input, "name")?, attribute(input, "value").unwrap_or_default())));
    (attribute(form, "action").unwrap_or_default(), pairs.collect())
}

/// Returns the link to this server in a mail.
fn link_in(letter: &Arrived) -> String {
    let (_, link) = letter.text.split_once("href=\"https://am.example.com:8443").expect("a link");
    link.split('"').next().expect("an address").replace("&#38;", "&")
}

impl<'a> Browser<'a> {
    fn new(am: &'a Am) -> Self {
        Self { am, cookies: RefCell::default() }
    }

    async fn send(&self, request: TestRequest) -> Page {
        let mut request = request.peer_addr(std::net::SocketAddr::from(([192, 0, 2, 1], 50_000)));
        for (name, value) in &*self.cookies.borrow() {
            request = request.cookie(Cookie::new(name.clone(), value.clone()));
        }
        let app = App::new()
            .app_data(web::Data::new(self.am.rig.app.clone()))
            .wrap(from_fn(crate::support::rest::observed))
            .service(
                web::scope("/am")
                    .configure(browser::configure_posts)
                    .service(web::scope("/oauth2").configure(oauth2::routes::configure(registration::handle)))
                    .configure(browser::configure),
            );
        let service = init_service(app).await;
        let response = actix_web::test::call_service(&service, request.to_request()).await;
        for cookie in response.response().cookies() {
            let is_over = cookie.max_age().is_some_and(|age| age.is_zero());
            let is_gone = is_over || cookie.expires_datetime().is_some_and(|at| at.unix_timestamp() == 0);
            match is_gone {
                true => drop(self.cookies.borrow_mut().remove(cookie.name())),
                false => drop(self.cookies.borrow_mut().insert(cookie.name().into(), cookie.value().into())),
            }
        }
        let status = response.status().as_u16();
        let header = |(name, value): (&_, &actix_web::http::header::HeaderValue)| {
            (ToString::to_string(name), value.to_str().unwrap_or_default().to_owned())
        };
        let headers = response.headers().iter().map(header).collect();
        let Ok(body) = to_bytes(response.into_body()).await else { panic!("the body ends early") };
        let text = String::from_utf8(body.into()).expect("text");
        let (action, fields) = form(&text);
        Page { status, headers, text, action, fields }
    }

    async fn open(&self, address: &str) -> Page {
        self.send(TestRequest::get().uri(address)).await
    }

    /// Sends the form of a page, with these fields filled in.
    async fn fill(&self, page: &Page, values: &[(&str, &str)]) -> Page {
        let mut fields = page.fields.clone();
        fields.extend(values.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        self.send(TestRequest::post().uri(&page.action).set_form(fields)).await
    }

    /// Signs in on one page.
    async fn sign_in(&self, name: &str) -> Page {
        let page = self.open(LOGIN).await;
        self.fill(&page, &[("IDToken1", name), ("IDToken2", PASSWORD)]).await
    }

    /// Lets time pass for everybody.
    async fn wait(&self, seconds: u64) {
        self.am.rig.alone.later.fetch_add(seconds * 1000, Ordering::Relaxed);
        self.am.rig.app.propose(Command::Tick).await.expect("ticks");
    }

    /// Returns the name of whoever is signed in.
    fn user(&self) -> Option<String> {
        let token = self.cookies.borrow().get("iPlanetDirectoryPro").cloned()?;
        caller::session(&self.am.rig.app, &token).map(|caller| caller.name().to_owned())
    }
}

/// Adds the tree `Page`, which asks for name and password on one page.
async fn page_tree(am: &Am) {
    let child = |id: &str, kind: &str| json!({"_id": id, "nodeType": kind, "displayName": id});
    am.put(Kind::Node, "UsernameCollectorNode/u", &json!({})).await;
    am.put(Kind::Node, "PasswordCollectorNode/p", &json!({})).await;
    let nodes = [child("u", "UsernameCollectorNode"), child("p", "PasswordCollectorNode")];
    let page = json!({"nodes": nodes, "pageHeader": {"en": "Welcome <b>here</b>"}});
    let plan: [Plan<'_>; 2] = [
        ("page", "PageNode", page, &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
    ];
    am.tree("Page", &plan).await;
}

#[actix_web::test]
async fn signing_out_is_asked_for_and_final() {
    let am = Am::new().await;
    let browser = Browser::new(&am);
    browser.sign_in("demo").await;
    let page = browser.open("/am/UI/Logout").await;
    page.assert_says("Sign out?");
    assert_eq!(browser.user().as_deref(), Some("demo"), "a link ends nothing");
    let forged = browser.fill(&page, &[("csrf", "x")]).await;
    forged.assert_says("Sign out?");
    let token = browser.cookies.borrow()["iPlanetDirectoryPro"].clone();
    let done = browser.fill(&page, &[]).await;
    done.assert_says("You are signed out");
    assert!(caller::session(&am.rig.app, &token).is_none());
    assert!(!browser.cookies.borrow().contains_key("iPlanetDirectoryPro"));
    browser.open("/am/UI/Logout").await.assert_says("You are signed out");

    browser.sign_in("demo").await;
    let page = browser.open("/am/UI/Logout?goto=/am/UI/Login").await;
    assert_eq!(browser.fill(&page, &[]).await.leads_to(), "/am/UI/Login");
    browser.sign_in("demo").await;
    let page = browser.open("/am/UI/Logout?goto=https://evil.example/").await;
    assert_eq!(browser.fill(&page, &[]).await.leads_to(), "");
}

#[actix_web::test]
async fn old_bookmarks_lead_on() {
    let am = Am::new().await;
    let browser = Browser::new(&am);
    for address in ["/am/XUI", "/am/XUI/", "/am/XUI/?realm=/#login"] {
        let page = browser.open(address).await;
        assert_eq!(page.status, 200, "{address}");
        page.assert_says("href=\"/am/UI/Login?realm=%2F\"");
    }
    browser.sign_in("demo").await;
    assert_eq!(browser.open("/am/console").await.leads_to(), "/am/account");
}

#[actix_web::test]
async fn pages_protect_themselves() {
    let am = Am::new().await;
    let browser = Browser::new(&am);
    let page = browser.open(LOGIN).await;
    let policy = &page.headers["content-security-policy"];
    for part in ["default-src 'none'", "form-action 'self'", "base-uri 'none'", "frame-ancestors 'self'"] {
        assert!(policy.contains(part), "{policy}");
    }
    assert!(!policy.contains("unsafe") && !page.says(" style=") && !page.says(" onclick="));
    assert_eq!(page.headers["cache-control"], "private, no-cache", "the Back button shows the page");
    assert_eq!(page.headers["referrer-policy"], "same-origin");
    assert!(page.text.len() < 30_000, "{} bytes", page.text.len());
    // Another site's page cannot post, even with all fields.
    let request = TestRequest::post().uri(&page.action).insert_header(("Sec-Fetch-Site", "cross-site"));
    let mut fields = page.fields.clone();
    fields.insert("IDToken1".into(), "demo".into());
    assert!(browser.send(request.set_form(fields)).await.asks("first"), "no answer was used");
}

#[actix_web::test]
async fn pages_speak_the_language_of_their_reader() {
    let am = Am::new().await;
    let browser = Browser::new(&am);
    let german =
        browser.send(TestRequest::get().uri(LOGIN).insert_header(("Accept-Language", "de-AT, en;q=0.5"))).await;
    german.assert_says("<html lang=\"de\" dir=\"ltr\">");
    german.assert_says("Benutzername");
    browser.open(&format!("{LOGIN}?locale=ar")).await.assert_says("<html lang=\"ar\" dir=\"rtl\">");
    browser.open(LOGIN).await.assert_says("lang=\"en\"");
    // A language that somebody chooses on a page stays.
    browser.open(&format!("{LOGIN}?lang=fr")).await.assert_says("lang=\"fr\"");
    browser.open(LOGIN).await.assert_says("Nom d’utilisateur");
}

#[actix_web::test]
async fn without_quorum_the_page_comes_back_by_itself() {
    let am = Am::new().await;
    let browser = Browser::new(&am);
    am.rig.alone.cut_off.store(true, Ordering::Relaxed);
    let page = browser.open(LOGIN).await;
    assert_eq!((page.status, page.headers["refresh"].as_str()), (503, "5"));
    assert!(page.headers.contains_key("retry-after"));
    page.assert_says("we are coming back");
}

/// Pages for a person contain no address of this server that only scripts could use.
#[actix_web::test]
async fn realms_are_named_by_the_address() {
    let am = Am::new().await;
    let alpha = RealmPath::from("/alpha");
    am.rig.realm("alpha").await;
    am.user_in(&alpha, "babs", json!({})).await;
    let browser = Browser::new(&am);
    let unknown = browser.open(&format!("{LOGIN}?realm=/nowhere")).await;
    assert_eq!(unknown.status, 404);
    let page = browser.open(&format!("{LOGIN}?realm=/alpha&module=DataStore")).await;
    let done = browser.fill(&page, &[("IDToken1", "babs"), ("IDToken2", PASSWORD)]).await;
    assert_eq!((done.status, browser.user().as_deref()), (200, Some("babs")));
    let names: BTreeSet<String> = browser.cookies.borrow().keys().cloned().collect();
    assert!(names.contains("page") && names.contains("iPlanetDirectoryPro"), "{names:?}");
}

#[actix_web::test]
async fn a_realm_has_its_own_look() {
    let am = Am::new().await;
    let service = "/realm-config/services/pages";
    let set = async |body| am.rig.send("PUT", service, body).await.status;
    assert_eq!(set(json!({"colour": "#ffff00"})).await, 400, "nobody could read it");
    assert_eq!(set(json!({"logo": "https://elsewhere.example/logo.svg"})).await, 400);
    let look = json!({"name": "Example <Ltd>", "colour": "#7a1f5c", "logo": "data:image/svg+xml;base64,PHN2Zy8+",
        "helpLink": "https://help.example/"});
    assert_eq!(set(look).await, 201);
    let browser = Browser::new(&am);
    let page = browser.open(LOGIN).await;
    for text in ["Example &#60;Ltd&#62;", "--brand: #7a1f5c; --on-brand: #ffffff;", "href=\"https://help.example/\""] {
        page.assert_says(text);
    }
    let (_, image) = page.text.split_once("<img").expect("a logo");
    let logo = browser.open(&attribute(image, "src").expect("its address")).await;
    assert_eq!((logo.text.as_str(), logo.headers["content-type"].as_str()), ("<svg/>", "image/svg+xml"));
    assert!(logo.headers["content-security-policy"].contains("sandbox"));
}

#[actix_web::test]
async fn only_administrators_see_the_draft_of_a_look() {
    let am = Am::new().await;
    let draft = json!({"name": "New Name", "logo": "data:image/svg+xml;base64,PHN2Zy8+", "texts": ["sign-in|Come in"],
        "clients": ["shop|colour|#7a1f5c"]});
    assert_eq!(am.rig.send("PUT", "/realm-config/services/pagesDraft", draft).await.status, 201);
    let (address, administrator) = (format!("{LOGIN}?preview&client=shop"), Browser::new(&am));
    administrator.cookies.borrow_mut().insert("iPlanetDirectoryPro".into(), am.rig.admin.clone());
    let page = administrator.open(&address).await;
    for text in ["Preview: only administrators", "New Name", "Come in", "--brand: #7a1f5c;"] {
        page.assert_says(text);
    }
    let logo = attribute(page.text.split_once("<img").expect("a logo").1, "src").expect("its address");
    assert_eq!(administrator.open(&logo).await.text, "<svg/>");
    administrator.fill(&page, &[("IDToken1", "demo"), ("IDToken2", PASSWORD)]).await.assert_says("Preview:");
    assert_ne!(administrator.user().as_deref(), Some("demo"));

    let (stranger, user) = (Browser::new(&am), Browser::new(&am));
    assert!(!stranger.open(LOGIN).await.says("New Name"));
    user.sign_in("demo").await;
    for browser in [stranger, user] {
        let page = browser.open(&address).await;
        assert_eq!((page.status, page.says("New Name"), browser.open(&logo).await.status), (403, false, 404));
    }
    am.rig.alone.cut_off.store(true, Ordering::Relaxed);
    assert_eq!(administrator.open(&logo).await.status, 503);
}
