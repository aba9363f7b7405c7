//! The least that a token endpoint can do: it parses the form, and signs a JWT with ES256. It authenticates nobody and
//! decides nothing, so it is only a baseline for benchmarks.
//!
//! Usage: `quorate-floor PORT TOKEN`. Every response has the header and the claims of `TOKEN`, with a new signature.

use actix_web::{App, HttpServer, error::ErrorInternalServerError, web};
use aws_lc_rs::{
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::{Deserialize, Serialize};
use std::{env, error::Error, net::Ipv4Addr};

#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

struct Signer {
    key: EcdsaKeyPair,
    encoded_header: String,
    claims: Vec<u8>,
}

#[derive(Deserialize)]
struct TokenRequest {
    scope: String,
}

#[derive(Serialize)]
struct TokenResponse {
    access_token: String,
    scope: String,
    token_type: &'static str,
    expires_in: u64,
}

async fn issue(
    signer: web::Data<Signer>,
    form: web::Form<TokenRequest>,
) -> actix_web::Result<web::Json<TokenResponse>> {
    let mut token = format!("{}.", signer.encoded_header);
    URL_SAFE_NO_PAD.encode_string(&signer.claims, &mut token);

    let signature = signer.key.sign(&SystemRandom::new(), token.as_bytes()).map_err(ErrorInternalServerError)?;
    token.push('.');
    URL_SAFE_NO_PAD.encode_string(signature, &mut token);

    let scope = form.into_inner().scope;
    Ok(web::Json(TokenResponse { access_token: token, scope, token_type: "Bearer", expires_in: 3600 }))
}

#[actix_web::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = env::args().collect();
    let [_, port, token] = &arguments[..] else { return Err("usage: quorate-floor PORT TOKEN".into()) };

    let parts: Vec<&str> = token.split('.').collect();
    let [header, claims, _] = parts[..] else { return Err("TOKEN must be a signed JWT".into()) };

    let signer = web::Data::new(Signer {
        key: EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING)?,
        encoded_header: header.to_owned(),
        claims: URL_SAFE_NO_PAD.decode(claims)?,
    });

    let server = HttpServer::new(move || App::new().app_data(signer.clone()).default_service(web::post().to(issue)));
    Ok(server.bind((Ipv4Addr::LOCALHOST, port.parse::<u16>()?))?.run().await?)
}
