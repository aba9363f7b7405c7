//! A password that somebody sets for another user. It may be meant for the time when another system fails.

use quorate_app::{
    identity::provider_mfa,
    state::{managers::imported::Decisions, principal::is_administrator, views::Object},
};
use quorate_authn::journey::objects::settings::UserSettings;
use quorate_crest::{Call, Error, warnings};
use quorate_raft::DocumentKey;

/// Records that the new password in `user` no longer rests on an import, and warns if it cannot sign the user in alone.
pub(super) fn note(call: &Call<'_>, key: &DocumentKey, user: &mut Object) -> Result<(), Error> {
    if call.signed_in()?.administers(call.realm) {
        Decisions::edit(user, |decided| decided.password = true);
    }

    if let Some(module) = UserSettings::of(call.app, call.realm).password_directory()
        && !is_administrator(key)
    {
        let warning = format!(
            "This password signs nobody in, because the passwordDirectory {module} verifies the realm's passwords. \
             Keep local accounts in another realm"
        );
        warnings::warn(call.request, warning);
    }

    let providers = provider_mfa::needed_after_password(call.app.views(), call.realm, &user.clone().into());
    if !providers.is_empty() {
        let warning = format!(
            "This password does not work without the provider {}, which has the user's second factor. For emergencies, \
             use a separate account with a second factor here",
            providers.join(" or ")
        );
        warnings::warn(call.request, warning);
    }
    Ok(())
}
