//! Lets the code of the commands act for the caller of a REST request.
//!
//! That code runs on a thread of its own, and sends its requests to this worker's application with the caller's token.
//! So each of them is permitted, checked and recorded as if the caller had sent it.

use super::local;
use actix_http::{
    Request,
    header::{HeaderName, HeaderValue},
};
use actix_web::{HttpMessage, HttpRequest, rt};
use quorate_app::identity::{base_url::BaseUrl, bearer, caller, origin::transaction::TransactionId};
use quorate_commands::admin::{
    Session,
    transport::{LocalRequest, Transport},
};
use quorate_crest::Call;
use quorate_scripts::http::HttpClient;
use tokio::sync::mpsc;

/// Headers that tell where the caller is, and by which name it calls this server.
const OF_CALLER: [&str; 5] = ["host", "forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto"];

/// Returns a request of the commands as a part of the request `outer`.
fn part_of(outer: &HttpRequest, request: &LocalRequest) -> Option<Request> {
    let mut message = local::message(request, outer.peer_addr())?;
    let head = message.head_mut();
    for name in OF_CALLER {
        for value in outer.headers().get_all(name) {
            head.headers.append(HeaderName::from_static(name), value.clone());
        }
    }
    if let Some(authority) = outer.uri().authority() {
        head.headers.insert(HeaderName::from_static("host"), HeaderValue::from_str(authority.as_str()).ok()?);
    }
    message.extensions_mut().insert(TransactionId::of(outer));
    Some(message)
}

/// Returns the caller's session for the commands. Its requests are answered until it is dropped, even if the caller has
/// gone: an import does not stop halfway.
pub(super) async fn of(call: &Call<'_>) -> Option<Session> {
    let outer = call.request.clone();
    let application = outer.app_data::<HttpClient>()?.application(outer.app_config().secure()).await?;
    let (sender, mut requests) = mpsc::channel::<LocalRequest>(1);
    rt::spawn(async move {
        while let Some(request) = requests.recv().await {
            let message = part_of(&outer, &request);
            drop(request.reply.send(local::respond(&application, message).await));
        }
    });

    let site = call.app.site();
    let url = BaseUrl::in_realm(call.app, call.realm, call.request).deployment();
    let base = url.strip_suffix(site.context_path.as_str()).unwrap_or(url.as_str());
    let session =
        |token| Session::borrowed(Transport::Local(sender), base, &site.context_path, &site.cookie_name, token);

    Some(match caller::has_only_bearer(call.app, call.request) {
        true => session(bearer::from_header(call.request)?.to_owned()).with_access_token(),
        false => session(call.consistent?.presented_token(call.request)?),
    })
}
