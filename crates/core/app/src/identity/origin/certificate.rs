//! Client certificate of a request, whose key the sender has proved to have.
//!
//! | connection from                        | certificate                                                        |
//! |----------------------------------------|--------------------------------------------------------------------|
//! | an address that is not a trusted proxy | that of the TLS connection; headers are ignored                    |
//! | a trusted proxy                        | the one in the header that the realm names; its own does not count |
//!
//! A header that occurs twice, or lists several clients, counts as none: one of them may have been made up.

use super::forwarded;
use crate::app::AppState;
use actix_web::{
    HttpMessage, HttpRequest,
    http::header::{HeaderMap, HeaderName},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_base::text::percent;
use quorate_crypto::thumbprint::Thumbprint;
use rustls_pki_types::{CertificateDer, pem::PemObject};
use std::{str, sync::Arc};
use x509_parser::parse_x509_certificate;

/// Longest chain that is read.
const MAX_CHAIN: usize = 10;

/// Client certificate, with those that its CA has sent along.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate(Arc<[CertificateDer<'static>]>);

impl Certificate {
    /// Creates the certificate from a chain that begins with it; `None` if that is none.
    pub fn new(chain: &[CertificateDer<'_>]) -> Option<Self> {
        let (rest, _) = parse_x509_certificate(chain.first()?).ok()?;
        let is_one = rest.is_empty() && chain.len() <= MAX_CHAIN;
        is_one.then(|| Self(chain.iter().map(|one| one.clone().into_owned()).collect()))
    }

    /// Returns the certificate itself.
    pub fn der(&self) -> &[u8] {
        self.0.first().map_or(&[], |own| own)
    }

    /// Returns the certificate, and after it those that its CA has sent along.
    pub fn chain(&self) -> &[CertificateDer<'static>] {
        &self.0
    }

    /// Returns the thumbprint.
    pub fn thumbprint(&self) -> Thumbprint {
        Thumbprint::of(self.der())
    }
}

crate::settings_enum! {
    /// Form in which a proxy writes a certificate into a header.
    pub enum Format {
        /// PEM, percent-encoded as by nginx's `$ssl_client_escaped_cert`, or with spaces for line breaks as by Apache.
        UrlEncodedPem = "URLENCODED_PEM",
        /// DER in base64, perhaps between colons: the header `Client-Cert` (RFC 9440 §2.1).
        Base64 = "BASE64_ENCODED_CERT",
        /// Envoy's `x-forwarded-client-cert`.
        ForwardedClientCert = "X_FORWARDED_CLIENT_CERT",
    }
}

impl Format {
    fn read(self, value: &[u8]) -> Option<Certificate> {
        match self {
            Self::UrlEncodedPem | Self::Base64 => {
                let text = str::from_utf8(value).ok()?;
                if text.contains("-----") { from_pem(text) } else { from_base64(text) }
            }
            Self::ForwardedClientCert => {
                let parameter = |name| forwarded::parameter(value, name);
                from_pem(parameter("Chain").or_else(|| parameter("Cert"))?)
            }
        }
    }
}

/// Reads a certificate between colons (RFC 9440 §2.2), or one with its chain as Traefik writes it: separated by commas.
/// Each further one must be the issuer of the one before, so that a value which a proxy appended to the client's own is
/// not accepted.
fn from_base64(text: &str) -> Option<Certificate> {
    let text = percent::decode(text.strip_prefix(':').and_then(|text| text.strip_suffix(':')).unwrap_or(text))?;
    let chain = text.split(',').take(MAX_CHAIN + 1).map(|one| STANDARD.decode(one).ok().map(CertificateDer::from));
    let chain: Vec<_> = chain.collect::<Option<_>>()?;
    let parsed: Vec<_> = chain.iter().map(|der| Some(parse_x509_certificate(der).ok()?.1)).collect::<Option<_>>()?;
    let is_chain =
        parsed.iter().zip(parsed.iter().skip(1)).all(|(one, next)| next.is_ca() && one.issuer() == next.subject());
    Certificate::new(&chain).filter(|_| is_chain)
}

fn from_pem(escaped: &str) -> Option<Certificate> {
    let pem = percent::decode(escaped)?.replace("----- ", "-----\n").replace(" -----", "\n-----");
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).take(MAX_CHAIN + 1).collect();
    Certificate::new(&chain.ok()?)
}

/// Extension of a request that came by gRPC: the certificate that the proxy reported beside the headers.
pub struct Reported(Certificate);

impl Reported {
    /// Parses percent-encoded PEM.
    pub fn parse(escaped: &str) -> Option<Self> {
        from_pem(escaped).map(Self)
    }
}

/// Header in which trusted proxies pass on certificates.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forwarding {
    /// Name of the header.
    pub header: HeaderName,
    /// Form of its value.
    pub format: Format,
}

/// Returns the client certificate of a request; `None` if there is none.
pub fn of(app: &AppState, http: &HttpRequest, forwarding: Option<&Forwarding>) -> Option<Certificate> {
    if !app.login_limits().trusts(http.peer_addr()?.ip()) {
        // A request that has moved to another thread has the certificate of its connection as an extension.
        return http.conn_data::<Certificate>().cloned().or_else(|| http.extensions().get().cloned());
    }
    if let Some(Reported(certificate)) = http.extensions().get() {
        return Some(certificate.clone());
    }
    let Forwarding { header, format } = forwarding?;
    let mut lines = http.headers().get_all(header);
    let (Some(line), None) = (lines.next(), lines.next()) else { return None };
    match format {
        Format::ForwardedClientCert => {
            let mut clients = forwarded::elements(http.headers(), header.clone());
            let (Some(client), None) = (clients.next(), clients.next()) else { return None };
            format.read(client)
        }
        Format::UrlEncodedPem | Format::Base64 if header == "client-cert" => {
            let own = format.read(line.as_bytes())?;
            Some(with_chain(line.to_str().ok()?, http.headers()).unwrap_or(own))
        }
        Format::UrlEncodedPem | Format::Base64 => format.read(line.as_bytes()),
    }
}

/// Reads the value of `Client-Cert` together with its issuers in `Client-Cert-Chain` (RFC 9440 §2.3). They are only
/// candidates for a path to a trusted CA, so it does no harm if the client has sent that header itself.
fn with_chain(own: &str, headers: &HeaderMap) -> Option<Certificate> {
    let lines: Vec<&str> =
        headers.get_all("client-cert-chain").map(|line| line.to_str().ok()).collect::<Option<_>>()?;
    let issuers = lines.iter().flat_map(|line| line.split(',')).take(MAX_CHAIN);
    let all: Vec<&str> = std::iter::once(own).chain(issuers).map(|one| one.trim().trim_matches(':')).collect();
    from_base64(&all.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{app::login_limits::LoginLimits, testing};
    use actix_web::test::TestRequest;
    use rcgen::generate_simple_self_signed;

    #[actix_web::test]
    async fn a_header_counts_if_one_trusted_proxy_wrote_it() {
        let trusted = ["10.0.0.0/8".parse().expect("a network")].to_vec();
        let (app, _) =
            testing::app_with_limits(LoginLimits { trusted_proxies: trusted, ..LoginLimits::default() }).await;
        let [own, other] =
            ["own", "other"].map(|name| generate_simple_self_signed([name.to_owned()]).expect("signs").cert);
        let (pem, base64) = (percent::encode(&own.pem()), STANDARD.encode(own.der()));
        let both = percent::encode(&format!("{}{}", own.pem(), other.pem()));
        let envoy = format!("By=spiffe://a/b;Hash=00;Cert=\"{pem}\";Subject=\"CN=a,O=b\"");
        let mut authority = rcgen::CertificateParams::default();
        authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let authority = authority.self_signed(&rcgen::KeyPair::generate().expect("a key")).expect("signs");
        let traefik = format!("{base64},{}", STANDARD.encode(authority.der()));
        let (escaped, coded, listed) = (Format::UrlEncodedPem, Format::Base64, Format::ForwardedClientCert);
        let rows: &[(&str, Format, &[&str], bool)] = &[
            ("10.0.0.1", escaped, &[&pem], true),
            ("10.0.0.1", escaped, &[&both], true),
            ("10.0.0.1", escaped, &[&own.pem().replace('\n', " ")], true),
            ("10.0.0.1", coded, &[&base64], true),
            ("10.0.0.1", coded, &[&traefik], true),
            ("10.0.0.1", coded, &[&format!(":{base64}:")], true),
            ("10.0.0.1", listed, &[&envoy], true),
            ("10.0.0.1", listed, &[&format!("Hash=00;Chain=\"{both}\"")], true),
            // Proxies differ in whether they keep the PEM delimiters.
            ("10.0.0.1", escaped, &[&base64], true),
            ("10.0.0.1", coded, &[&pem], true),
            // No certificate, or more than one.
            ("10.0.0.1", coded, &[&format!("{base64},{base64}")], false),
            ("10.0.0.1", coded, &["AAAA"], false),
            ("10.0.0.1", escaped, &[""], false),
            ("10.0.0.1", escaped, &[], false),
            ("10.0.0.1", escaped, &[&pem, &pem], false),
            ("10.0.0.1", listed, &[&format!("{envoy},{envoy}")], false),
            // Anybody else.
            ("192.0.2.1", escaped, &[&pem], false),
        ];
        for (at, (peer, format, lines, found)) in rows.iter().enumerate() {
            let peer = std::net::SocketAddr::new(peer.parse().expect("an address"), 50_000);
            let add = |request: TestRequest, line: &&str| request.append_header(("X-Client-Cert", *line));
            let request = lines.iter().fold(TestRequest::default().peer_addr(peer), add).to_http_request();
            let forwarding = Forwarding { header: HeaderName::from_static("x-client-cert"), format: *format };
            let read = of(&app, &request, Some(&forwarding));
            assert_eq!(read.map(|read| read.der() == &**own.der()), found.then_some(true), "row {at}");
            assert_eq!(of(&app, &request, None), None, "the realm names no header");
        }
    }
}
