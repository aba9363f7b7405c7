//! Tells users by mail that their password, a second factor or an address has changed (NIST SP 800-63B §6.1.2).
//!
//! The node that wrote a change puts its mail into the outbox. If it stops in between, the mail is lost.

use super::{
    limits::{self, Kind},
    outbox,
    settings::MailSettings,
    templates::Template,
};
use quorate_app::{
    app::{
        AppState,
        account_changes::{AccountChange, Changed},
    },
    state::{
        consensus::Unavailable,
        email,
        user_profile::{PREFERRED_LANGUAGE, PREFERRED_LOCALE},
        views::Object,
    },
};
use quorate_base::text::locales::Locales;
use tokio::sync::broadcast::error::RecvError;

/// Maximum number of a user's addresses that get a notice.
const MAX_RECIPIENTS: usize = 3;

/// Returns the task that sends the notices of all later changes.
pub fn run(app: AppState) -> impl Future<Output = ()> {
    let mut changes = app.account_changes().subscribe();
    async move {
        loop {
            match changes.recv().await {
                Ok(change) => {
                    if let Err(error) = send(&app, &change).await {
                        tracing::error!(realm = %change.user.realm, %error, "a security notice was not sent");
                    }
                }
                Err(RecvError::Lagged(count)) => {
                    tracing::error!(count, "security notices were not sent: too many accounts changed at once");
                }
                Err(RecvError::Closed) => return,
            }
        }
    }
}

async fn send(app: &AppState, AccountChange { user, before, changed }: &AccountChange) -> Result<(), Unavailable> {
    let name = match changed {
        Changed::Password => "passwordChanged",
        Changed::Factor => "factorChanged",
        Changed::Address => "addressChanged",
        Changed::CodesBlocked => "codesBlocked",
    };
    let (realm, profile) = (&user.realm, before.json());
    let (Ok(_), Some(template)) = (MailSettings::of(app, realm), Template::find(app, realm, name)) else {
        return Ok(());
    };
    let locales =
        Locales::parse(PREFERRED_LANGUAGE.first(profile).unwrap_or_default(), PREFERRED_LOCALE.first(profile));
    let text = template.fill_in(&locales, &Object::from_iter([("userName".into(), before.user_name(&user.id).into())]));
    for address in email::verified(profile).take(MAX_RECIPIENTS) {
        // Each kind has its own limit, so that harmless changes cannot suppress the notice of another.
        if limits::admit(app, realm, Kind::Notice, &format!("{name} {} {address}", user.id), None).await? {
            outbox::enqueue(app, realm, address.to_owned(), text.clone()).await?;
        }
    }
    Ok(())
}
