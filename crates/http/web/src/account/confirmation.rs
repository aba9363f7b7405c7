//! Questions before the changes that end access or cannot be undone. Their buttons on the account page only open
//! `?confirm={change}&id=…`; the form of that page makes the change.

use super::{Change, Fields};
use actix_web::HttpResponse;
use quorate_pages::{Frame, account::Account, confirmation::Confirmation, i18n::Text};

/// Returns the page that `query` asks for; `None` if it asks for none, or the account has no such object any more.
pub(super) fn page(frame: &Frame, account: &Account<'_>, query: &Fields) -> Option<HttpResponse> {
    let change = Change::parse(query.get("confirm")?)?;
    let field = |name| query.get(name).unwrap_or_default();
    let confirmation = question(change, account, query)?;

    let mut fields = vec![("csrf", account.csrf), ("change", change.name())];
    match change {
        Change::Sharing => {
            fields.extend([
                ("id", field("resource")),
                ("step", "withdraw"),
                ("by", field("by")),
                ("with", field("with")),
            ]);
        }
        _ => fields.push(("id", field("id"))),
    }

    Some(confirmation.page(frame, account.action, &fields))
}

fn question(change: Change, account: &Account<'_>, query: &Fields) -> Option<Confirmation> {
    let id = query.get("id").unwrap_or_default();
    let asking =
        |title, subject, effect, button| Confirmation { title, subject, effect, button, needs_password: false };
    let with_password = |confirmation| Confirmation { needs_password: account.needs_password, ..confirmation };
    let device = || {
        let device = account.devices.iter().find(|device| device.id == id)?;
        Some(format!("{} {}", device.kind, device.name))
    };

    Some(match change {
        Change::Session => {
            let session = account.sessions.iter().find(|session| session.id == id && !session.is_this)?;
            let subject = format!("{}, {}", session.started, session.from);
            asking(Text::ConfirmSession, subject, Text::EffectSession, Text::End)
        }
        Change::Sessions => asking(Text::ConfirmSessions, String::new(), Text::EffectSessions, Text::EndAllOthers),
        Change::Device => with_password(asking(Text::ConfirmDevice, device()?, Text::EffectDevice, Text::Remove)),
        Change::Codes => {
            with_password(asking(Text::ConfirmCodes, device()?, Text::EffectCodes, Text::NewRecoveryCodes))
        }
        Change::Unlink => {
            let linked = account.linked_accounts.iter().find(|linked| linked.name == id && linked.is_removable)?;
            with_password(asking(Text::ConfirmUnlink, linked.name.clone(), Text::EffectUnlink, Text::Remove))
        }
        Change::Application => {
            let application = account.applications.iter().find(|application| application.id == id)?;
            asking(Text::ConfirmWithdraw, application.name.clone(), Text::EffectApplication, Text::Withdraw)
        }
        Change::Sharing => asking(Text::ConfirmWithdraw, share(account, query)?, Text::EffectShare, Text::Withdraw),
        // The form for a new password states its effect, and needs the current one.
        Change::Password | Change::Profile | Change::Verify => return None,
    })
}

/// Returns the resource and the user of the share that `query` names.
fn share(account: &Account<'_>, query: &Fields) -> Option<String> {
    let is = |name, value: &str| query.get(name) == Some(value);
    let resource = account.sharing.resources.iter().find(|resource| is("resource", &resource.id))?;
    let share = resource.shares.iter().find(|share| is("by", &share.by) && is("with", &share.with))?;

    Some(format!("{}: {}", resource.name, share.with))
}
