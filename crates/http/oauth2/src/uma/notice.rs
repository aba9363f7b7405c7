//! Mails about requests for access. They are plain text, because other parties choose the names in them.

use super::store::UmaStore;
use quorate_app::{
    identity::base_url::BaseUrl,
    state::{principal::name_of_user, records::uma::resource::ProtectedResource, user_profile},
};
use quorate_authn::mail::{self, limits, settings::MailSettings, templates};
use quorate_pages::i18n::{Text, Translator};
use quorate_raft::Kind;
use quorate_tokens::{response::with_query, settings::uma::UmaSettings};
use serde_json::Value;

/// Reason for a mail.
#[derive(Clone, Copy)]
pub enum Notification {
    /// The owner learns of a request.
    Requested,
    /// The party learns of an approval.
    Approved,
}

fn first<'p>(profile: &'p Value, attribute: &str) -> Option<&'p str> {
    let (_, values) = profile.as_object()?.iter().find(|(name, _)| name.eq_ignore_ascii_case(attribute))?;
    values.get(0).unwrap_or(values).as_str()
}

/// Sends a mail in the background, if the realm wants that and can. The account page shows the same in any case.
pub async fn send(
    store: UmaStore<'_>,
    settings: &UmaSettings,
    notice: Notification,
    resource: &ProtectedResource,
    party: &str,
) {
    let UmaStore { app, realm } = store;
    let (is_wanted, to, other, text) = match notice {
        Notification::Requested => (settings.mails_owner, &*resource.owner, party, Text::SharingRequest),
        Notification::Approved => (settings.mails_party, party, &*resource.owner, Text::SharingApproved),
    };
    let Some(user) = app.document(realm, Kind::User, to).filter(|_| is_wanted) else { return };
    let Ok(post) = MailSettings::of(app, realm) else { return };
    let Some(address) = first(user.json(), &post.address) else { return };
    if limits::admit(app, realm, limits::Kind::Sharing, address, None).await != Ok(true) {
        return;
    }
    let locale = [&*settings.locale_attribute, user_profile::PREFERRED_LOCALE.name]
        .into_iter()
        .find_map(|name| first(user.json(), name));
    let speech = Translator::in_locale(app, realm, locale);
    let subject = speech.tell(
        text,
        &[
            ("name", name_of_user(app.views(), realm, other).to_lowercase().into()),
            ("resource", resource.name().into()),
        ],
    );
    // The request comes from somebody else, so the link does not depend on it.
    let link = with_query(format!("{}/account", BaseUrl::of(app).deployment()), [("realm", realm.as_str())]);
    let text = format!("{subject}\n\n{}\n{link}\n", speech.say(Text::SharingMailLink));
    let text = templates::Text { from: None, subject, text, is_html: false };
    if let Err(cause) = mail::outbox::enqueue(app, realm, address.to_owned(), text).await {
        tracing::warn!(%realm, %cause, "a mail about a request for access was not sent");
    }
}
