//! A browser without JavaScript: it keeps cookies, opens pages and submits their forms.

use super::{journeys::PASSWORD, request::Request, response::Response, server::TestServer};
use actix_web::cookie::Cookie;
use quorate_app::testing::lookup_session;
use std::{cell::RefCell, collections::BTreeMap, ops::Deref};

/// Address of the login page.
pub(crate) const LOGIN: &str = "/am/UI/Login";

/// A browser with its cookies.
pub(crate) struct Browser<'a> {
    server: &'a TestServer,
    pub cookies: RefCell<BTreeMap<String, String>>,
}

/// A response, and what its form would send.
pub(crate) struct Page {
    pub response: Response,
    pub action: String,
    pub fields: BTreeMap<String, String>,
}

impl Deref for Page {
    type Target = Response;

    fn deref(&self) -> &Response {
        &self.response
    }
}

impl Page {
    /// Returns the URL to which the page redirects.
    pub fn leads_to(&self) -> &str {
        let refresh = self.header("refresh").and_then(|refresh| refresh.split_once("url=")).map(|(_, to)| to);
        refresh.or(self.header("location")).unwrap_or_default()
    }

    pub fn says(&self, text: &str) -> bool {
        self.text.contains(text)
    }

    #[track_caller]
    pub fn assert_says(&self, text: &str) {
        assert!(self.says(text), "{text:?} is not in {}", self.shown());
    }

    /// Returns the visible part.
    pub fn shown(&self) -> &str {
        self.text.split_once("<main>").map_or(&self.text, |(_, main)| main.split("</main>").next().unwrap_or(main))
    }

    pub fn asks(&self, name: &str) -> bool {
        self.fields.contains_key(name)
    }
}

fn unescaped(text: &str) -> String {
    let pairs = [("&#60;", "<"), ("&#62;", ">"), ("&#34;", "\""), ("&#39;", "'"), ("&#38;", "&")];
    pairs.into_iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

/// Returns the value of an attribute of a tag.
pub(crate) fn attribute(tag: &str, name: &str) -> Option<String> {
    let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
    rest.split('"').next().map(unescaped)
}

/// Returns address and fields of the first form that is posted.
pub(crate) fn form(text: &str) -> (String, BTreeMap<String, String>) {
    let Some((_, form)) = text.split_once("<form method=\"post\"") else { return Default::default() };
    let form = form.split("</form>").next().unwrap_or_default();
    let inputs = form.split("<input").skip(1).map(|input| input.split('>').next().unwrap_or_default());
    let filled = inputs.filter(|input| !input.contains("type=\"radio\"") || input.contains(" checked"));
    let pairs =
        filled.filter_map(|input| Some((attribute(input, "name")?, attribute(input, "value").unwrap_or_default())));
    (attribute(form, "action").unwrap_or_default(), pairs.collect())
}

impl<'a> Browser<'a> {
    pub fn new(server: &'a TestServer) -> Self {
        Self { server, cookies: RefCell::default() }
    }

    pub async fn send(&self, request: Request) -> Page {
        let mut request = request.peer_ip("192.0.2.1");
        for (name, value) in &*self.cookies.borrow() {
            request = request.cookie(name, value);
        }
        let response = request.send().await;
        let lines = response.headers.get_all("Set-Cookie").map(|line| line.to_str().expect("text"));
        for cookie in lines.map(|line| Cookie::parse_encoded(line).expect("a cookie")) {
            let is_over = cookie.max_age().is_some_and(|age| age.is_zero());
            let is_gone = is_over || cookie.expires_datetime().is_some_and(|at| at.unix_timestamp() == 0);
            match is_gone {
                true => drop(self.cookies.borrow_mut().remove(cookie.name())),
                false => drop(self.cookies.borrow_mut().insert(cookie.name().into(), cookie.value().into())),
            }
        }
        let (action, fields) = form(&response.text);
        Page { response, action, fields }
    }

    pub async fn open(&self, address: &str) -> Page {
        self.send(self.server.get(address)).await
    }

    /// Sends the form of a page, with these fields filled in.
    pub async fn fill(&self, page: &Page, values: &[(&str, &str)]) -> Page {
        let mut fields = page.fields.clone();
        fields.extend(values.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        self.send(self.server.post(&page.action).form(fields)).await
    }

    /// Signs in on one page.
    pub async fn sign_in(&self, name: &str) -> Page {
        let page = self.open(LOGIN).await;
        self.fill(&page, &[("IDToken1", name), ("IDToken2", PASSWORD)]).await
    }

    /// Returns the name of the signed-in user.
    pub fn user(&self) -> Option<String> {
        let token = self.cookies.borrow().get("iPlanetDirectoryPro").cloned()?;
        lookup_session(&self.server.app, &token).map(|caller| caller.name().to_owned())
    }
}
