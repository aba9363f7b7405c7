//! Headers and methods of requests, as all handlers read them.

use actix_web::{
    HttpRequest, Route, guard,
    http::{
        Method,
        header::{ACCEPT_LANGUAGE, AsHeaderName, HeaderMap},
    },
    web,
};
use quorate_base::text::locales::Locales;

/// Returns the value of a header that occurs exactly once and is valid UTF-8.
pub fn single_header(headers: &HeaderMap, name: impl AsHeaderName) -> Option<&str> {
    let mut values = headers.get_all(name);
    match (values.next(), values.next()) {
        (Some(value), None) => str::from_utf8(value.as_bytes()).ok(),
        _ => None,
    }
}

/// Creates a route for GET and HEAD (RFC 9110 §9.3.2).
pub fn reading() -> Route {
    web::route().guard(guard::Any(guard::Get()).or(guard::Head()))
}

/// Returns the method by which a request is answered: GET for HEAD, whose body the HTTP layer leaves out.
pub fn answered_as(request: &HttpRequest) -> &Method {
    static GET: Method = Method::GET;
    if request.method() == Method::HEAD { &GET } else { request.method() }
}

/// Returns the languages in the parameter `asked`, then those of `Accept-Language`.
pub fn accepted_locales(headers: &HeaderMap, asked: Option<&str>) -> Locales {
    Locales::parse(headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok()).unwrap_or_default(), asked)
}
