//! The account page: profile, password, sessions, second factors, connected applications.

use crate::{Cache, Frame, approvals::WaitingRequest, i18n::Text, sharing::SharingSections};
use actix_web::{HttpResponse, http::StatusCode};
use askama::Template;

/// Everything on the page.
#[derive(Default)]
pub struct Account<'a> {
    /// Path that the forms are posted to.
    pub action: &'a str,
    /// Proof of the forms.
    pub csrf: &'a str,
    /// Result of the last change, and whether it succeeded.
    pub message: Option<(bool, String)>,
    /// Requests of applications that wait for an answer.
    pub approvals: Vec<WaitingRequest>,
    /// User name.
    pub user: &'a str,
    /// Full name.
    pub name: String,
    /// Mail address.
    pub mail: String,
    /// Whether the user has a password here.
    pub has_password: bool,
    /// Valid sessions, the newest first.
    pub sessions: Vec<Session>,
    /// Whether there may be client-based sessions, which the cluster cannot list.
    pub has_unlisted_sessions: bool,
    /// Second factors.
    pub devices: Vec<Device>,
    /// Label and URL of each way to add a second factor.
    pub enrolments: Vec<(String, String)>,
    /// Whether the realm has no MFA policy.
    pub is_mfa_off: bool,
    /// Whether changes of second factors and linked accounts need the current password.
    pub needs_password: bool,
    /// Accounts at other providers.
    pub linked_accounts: Vec<LinkedAccount>,
    /// Email address that is not verified yet; empty if there is none.
    pub unverified_mail: String,
    /// Applications with access.
    pub applications: Vec<Application>,
    /// New recovery codes, shown once.
    pub codes: Vec<String>,
    /// Address that ends this session.
    pub sign_out: String,
    /// URL of the console, if the user may use it.
    pub console: Option<String>,
    /// Shared resources, and requests for them.
    pub sharing: SharingSections,
}

/// A session.
pub struct Session {
    /// Name in forms.
    pub id: String,
    /// Start.
    pub started: String,
    /// Last use.
    pub used: String,
    /// Address that it was started from.
    pub from: String,
    /// Whether it is the one that shows the page.
    pub is_this: bool,
}

/// A second factor.
pub struct Device {
    /// Its id.
    pub id: String,
    /// Its kind, for people.
    pub kind: String,
    /// Its name; empty if it has none.
    pub name: String,
}

/// An account at another provider.
pub struct LinkedAccount {
    /// The provider's name and the account's id.
    pub name: String,
    /// Whether the user may remove the link.
    pub is_removable: bool,
}

/// A client with access.
pub struct Application {
    /// Its id.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Descriptions of its scopes.
    pub scopes: Vec<String>,
    /// End of the access; empty if it may ask for more at any time.
    pub until: String,
}

#[derive(Template)]
#[template(path = "account.html")]
struct Page<'p> {
    frame: &'p Frame,
    title: String,
    account: &'p Account<'p>,
}

impl Account<'_> {
    /// Returns the page.
    pub fn page(&self, frame: &Frame) -> HttpResponse {
        let page = Page { frame, title: frame.say(Text::AccountTitle), account: self };
        frame.send(StatusCode::OK, Cache::Never, &page)
    }

    fn others(&self) -> usize {
        self.sessions.iter().filter(|session| !session.is_this).count()
    }
}
