//! Requests and responses in a form that can move between threads.

use actix_http::{BoxedPayloadStream, Payload, Request, RequestHead, Response, error::PayloadError};
use actix_web::{
    HttpMessage, HttpRequest, HttpResponse,
    body::{self, BodySize, BodyStream, BoxBody, MessageBody, SizedStream},
    http::{StatusCode, header::HeaderMap},
    web::{Bytes, BytesMut},
};
use futures_util::{StreamExt, stream};
use quorate_app::identity::origin::certificate::Certificate;
use std::{future::poll_fn, io, pin::Pin};
use tokio::sync::{mpsc, oneshot};

pub(super) struct RelayedRequest {
    pub is_secure: bool,
    head: RequestHead,
    certificate: Option<Certificate>,
    /// The handler gets an error too, and responds to it in the format of its protocol.
    body: Result<Bytes, PayloadError>,
}

impl RelayedRequest {
    /// Reads a request. The port has limited the size and the duration of `payload`.
    pub async fn read(request: &HttpRequest, payload: Payload) -> Self {
        Self {
            is_secure: request.app_config().secure(),
            head: request.head().clone(),
            certificate: request.conn_data().cloned(),
            body: read_body(payload).await,
        }
    }

    pub fn into_request(self) -> Request {
        let payload: BoxedPayloadStream = Box::pin(stream::iter([self.body]));
        let mut request = Request::with_payload(Payload::Stream { payload });
        *request.head_mut() = self.head;

        if let Some(certificate) = self.certificate {
            request.extensions_mut().insert(certificate);
        }
        request
    }
}

async fn read_body(mut payload: Payload) -> Result<Bytes, PayloadError> {
    let mut body = BytesMut::new();

    while let Some(chunk) = payload.next().await {
        body.extend_from_slice(&chunk?);
    }
    Ok(body.freeze())
}

pub(super) struct RelayedResponse {
    status: StatusCode,
    headers: HeaderMap,
    size: BodySize,
    chunks: mpsc::Receiver<io::Result<Bytes>>,
}

impl RelayedResponse {
    /// Sends the head of a response, and then its body as fast as the client reads it.
    pub async fn send(response: Response<BoxBody>, reply: oneshot::Sender<Self>) {
        let (head, mut body) = response.into_parts();
        let (sender, chunks) = mpsc::channel(1);
        drop(reply.send(Self { status: head.status(), headers: head.headers().clone(), size: body.size(), chunks }));

        while let Ok(slot) = sender.reserve().await {
            match poll_fn(|context| Pin::new(&mut body).poll_next(context)).await {
                Some(Ok(chunk)) => slot.send(Ok(chunk)),
                Some(Err(error)) => return slot.send(Err(io::Error::other(error.to_string()))),
                None => return,
            }
        }
    }

    pub fn into_response(self) -> HttpResponse {
        let Self { status, headers, size, mut chunks } = self;
        let chunks = stream::poll_fn(move |context| chunks.poll_recv(context));

        let body = match size {
            BodySize::None => BoxBody::new(body::None::new()),
            BodySize::Sized(length) => BoxBody::new(SizedStream::new(length, chunks)),
            BodySize::Stream => BoxBody::new(BodyStream::new(chunks)),
        };

        let mut response = HttpResponse::with_body(status, body);
        *response.headers_mut() = headers;
        response
    }
}
