use super::*;
use actix_http::{Request, Response, StatusCode};
use actix_service::{boxed::rc_service, fn_service};
use actix_web::{
    body::{BodyStream, BoxBody},
    test::{TestRequest, read_body},
};
use futures_util::{FutureExt, future::ready};
use std::{
    sync::{Mutex, mpsc::channel},
    time::Duration,
};
use tokio::sync::Notify;

/// Time after which a blocked handler gives up, so that a failing test ends.
const TIMEOUT: Duration = Duration::from_secs(60);

fn relay_to(handler: impl Fn(Request) -> Response<BoxBody> + Clone + Send + 'static) -> Relay {
    Relay::start(2, move || {
        let handler = handler.clone();
        let application = rc_service(fn_service(move |request| ready(Ok(handler(request)))));

        Home::new(move |_| ready(Some(application.clone())).boxed_local())
    })
}

#[actix_web::test]
async fn a_busy_handler_blocks_neither_the_worker_nor_the_next_request() {
    let (release, released) = channel();
    let released = Arc::new(Mutex::new(released));
    let started = Arc::new(Notify::new());

    let notifier = started.clone();
    let relay = relay_to(move |request| {
        if request.path() == "/slow" {
            notifier.notify_one();
            released.lock().unwrap().recv_timeout(TIMEOUT).unwrap();
        }
        Response::ok()
    });

    let slow = rt::spawn(relay.clone().serve(TestRequest::with_uri("/slow").to_srv_request()));
    started.notified().await;

    let next = relay.serve(TestRequest::default().to_srv_request()).await;
    assert_eq!(next.status(), StatusCode::OK);

    release.send(()).unwrap();
    assert_eq!(slow.await.unwrap().status(), StatusCode::OK);
}

#[actix_web::test]
async fn the_peer_the_headers_and_a_streamed_body_are_kept() {
    let peer = "127.0.0.2:4000".parse().unwrap();
    let relay = relay_to(move |mut request| {
        assert_eq!(request.peer_addr(), Some(peer));

        let mut response = Response::with_body(StatusCode::CREATED, BodyStream::new(request.take_payload()));
        *response.headers_mut() = request.head().headers.clone();
        response.map_into_boxed_body()
    });

    let request = TestRequest::put().peer_addr(peer).insert_header(("warning", "a")).set_payload("body");
    let response = relay.clone().serve(request.to_srv_request()).await;

    assert_eq!(response.status(), StatusCode::CREATED);
    assert_eq!(response.headers().get("warning").unwrap(), "a");
    assert_eq!(read_body(response).await, "body");
}
