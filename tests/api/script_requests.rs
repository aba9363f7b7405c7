use crate::support::{Options, TestServer, health};
use actix_web::{App, HttpRequest, HttpResponse, rt, test::TestRequest, web};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate::server::{
    config::Limits,
    http::{self, Status, home::home},
};
use quorate_app::{
    app::{AppState, put},
    audit::{Audit, Topic, TopicSettings},
    identity::origin::transaction::TransactionId,
};
use quorate_base::text::egress::AllowedHost;
use quorate_js as javascript;
use quorate_outbound::web_client::is_own;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use quorate_scripts::{
    NoResult, Runner,
    http::{
        Failure, HttpClient, Origin, Request, Response,
        home::{Application, Home},
        outgoing::{Outgoing, OutgoingSettings},
        send,
    },
};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use reqwest::Url;
use rustls::{RootCertStore, ServerConfig};
use rustls_pki_types::PrivatePkcs8KeyDer;
use serde_json::{Value, json};
use std::{
    net::SocketAddr,
    path::Path,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// Documented limits of a script's request and response, in bytes.
const MAX_REQUEST: usize = 256 << 10;
const MAX_RESPONSE: usize = 1 << 20;
const ALPHA: &str = "/realms/root/realms/alpha";
const SCRIPT: &str = "5d0c6a0e-3f1b-4a55-9c3e-2b7d1f0a9e11";
const OK: &str = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi";
const OTHER: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 7)), 50_000);

fn limits() -> Limits {
    let long = Duration::from_secs(60);
    Limits {
        max_inflight_proposals: 100,
        form_bytes: 1 << 16,
        json_bytes: 1 << 16,
        request_head: long,
        stall: long,
        connections: None,
    }
}

/// The whole application, without a port.
fn own_application(app: &AppState) -> Home {
    let status = Status::new(app.clone(), Path::new("/nonexistent"), health);
    let app = app.clone();
    home(
        move || http::service(app.clone(), status.clone(), None),
        "127.0.0.1:8080".parse().expect("an address"),
        limits(),
    )
}

fn nowhere() -> Home {
    Home::new(|_| Box::pin(async { None::<Application> }))
}

/// Settings that allow these hosts alone.
fn only(hosts: &[&str]) -> OutgoingSettings {
    let allowed_hosts = hosts.iter().map(|host| host.parse().expect("a host")).collect();
    OutgoingSettings { allowed_hosts, ..OutgoingSettings::default() }
}

fn client(settings: OutgoingSettings, roots: RootCertStore, home: Home) -> HttpClient {
    HttpClient::new(Arc::new(Outgoing::new(settings, roots)), home)
}

/// Script in `/alpha` that runs for a request from [`OTHER`].
struct Script {
    app: AppState,
    request: HttpRequest,
}

impl Script {
    fn new(app: &AppState, http: HttpClient) -> Self {
        let request = TestRequest::default().peer_addr(OTHER).app_data(http).to_http_request();
        Self { app: app.clone(), request }
    }

    async fn until(
        &self,
        deadline: Instant,
        method: &str,
        uri: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Response {
        let headers = headers.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let request = Request { method: method.into(), uri: uri.into(), headers, body: body.into() };
        let alpha = RealmPath::from("/alpha");
        send(&Origin::of(&self.request, &self.app, &alpha, "1", "test"), request, deadline).await
    }

    async fn send(&self, method: &str, uri: &str, headers: &[(&str, &str)], body: &str) -> Response {
        self.until(Instant::now() + Duration::from_secs(60), method, uri, headers, body).await
    }

    async fn get(&self, uri: &str) -> Response {
        self.send("GET", uri, &[], "").await
    }
}

fn cause(response: &Response) -> &str {
    assert_eq!((response.status, response.body.as_str()), (502, ""));
    response.cause.as_deref().expect("a cause")
}

/// Remote server on loopback. Gives the same response to all requests, or none.
struct Remote {
    port: u16,
    heard: Arc<Mutex<Vec<String>>>,
    connections: Arc<Mutex<usize>>,
}

impl Remote {
    async fn start(answer: impl Into<String>, tls: Option<TlsAcceptor>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let remote = Self { port, heard: Arc::default(), connections: Arc::default() };
        let (heard, connections, answer) = (remote.heard.clone(), remote.connections.clone(), answer.into());
        rt::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                *connections.lock().expect("no panic") += 1;
                let (heard, answer, tls) = (heard.clone(), answer.clone(), tls.clone());
                rt::spawn(async move {
                    match tls {
                        None => serve(stream, &heard, &answer).await,
                        Some(tls) => match tls.accept(stream).await {
                            Ok(stream) => serve(stream, &heard, &answer).await,
                            Err(_) => None,
                        },
                    }
                });
            }
        });
        remote
    }

    fn heard(&self) -> Vec<String> {
        self.heard.lock().expect("no panic").clone()
    }
}

/// Answers requests until the client closes the connection.
async fn serve(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    heard: &Mutex<Vec<String>>,
    answer: &str,
) -> Option<()> {
    loop {
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            request.push(stream.read_u8().await.ok()?.into());
        }
        let length = request.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        stream.read_exact(&mut body).await.ok()?;
        heard.lock().expect("no panic").push(request + &String::from_utf8(body).expect("text"));
        if answer.is_empty() {
            std::future::pending::<()>().await;
        }
        stream.write_all(answer.as_bytes()).await.ok()?;
    }
}

/// Creates a gateway's agent and a policy in `/alpha`, as scripts for calls between services need them.
async fn set_up_policies(server: &TestServer) {
    server.create_realm("alpha").await;
    let granted = json!({"name": "r", "active": true, "applicationName": "w", "resourceTypeUuid": "W",
        "resources": ["api://w/r"], "actionValues": {"GRANT": true},
        "subject": {"type": "JwtClaim", "claimName": "subject", "claimValue": "c1"}});
    let of_type = json!({"uuid": "W", "name": "W", "patterns": ["api://w/*"], "actions": {"GRANT": true}});
    let set = json!({"name": "w", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["W"]});
    for (method, path, body) in [
        ("PUT", "realm-config/agents/IdentityGatewayAgent/gate", json!({"userpassword": "open sesame"})),
        ("POST", "resourcetypes?_action=create", of_type),
        ("POST", "applications?_action=create", set),
        ("POST", "policies?_action=create", granted),
    ] {
        let reply = server.admin_send(method, &format!("{ALPHA}/{path}"), body).await;
        assert_eq!(reply.status, 201, "{}", reply.text);
    }
}

/// Stores the only script of `/alpha`.
async fn store_script(server: &TestServer, context: &str, source: &str) {
    let body = json!({"name": "test", "script": STANDARD.encode(source), "language": "JAVASCRIPT", "context": context});
    let reply = server.admin_send("PUT", &format!("{ALPHA}/scripts/{SCRIPT}"), body).await;
    assert_eq!(reply.status, 201, "{}", reply.text);
}

/// Signs in as the gateway and asks for a decision, as the published scripts do for every token.
const BY_POLICY: &str = r#"
    var Request = org.forgerock.http.protocol.Request;
    function ask(path, body, headers) {
        var request = new Request();
        request.setUri("https://am.example.com:8443/am/json/realms/root/realms/alpha/" + path);
        request.setMethod("POST");
        request.getHeaders().add("Content-Type", "application/json");
        request.getHeaders().add("Accept-API-Version", "protocol=1.0,resource=2.1");
        for (var name in headers) request.getHeaders().add(name, headers[name]);
        request.getEntity().setString(JSON.stringify(body));
        var response = httpClient.send(request).get();
        if (response.getStatus().getCode() !== 200) throw response.getEntity().getString() + response.getCause();
        return JSON.parse(response.getEntity().getString());
    }
    var login = "authenticate?authIndexType=service&authIndexValue=AgentLogin";
    var session = ask(login, {}, {"X-OpenAM-Username": "gate", "X-OpenAM-Password": "open sesame"}).tokenId;
    var subject = {claims: {sub: "x", subject: accessToken.getClientId()}};
    var rows = ask("policies?_action=evaluate", {resources: ["api://w/r"], application: "w", subject: subject},
        {iPlanetDirectoryPro: session});
    accessToken.addExtraData("granted", rows[0].actions.GRANT);
"#;

#[apply(async_test!)]
async fn a_token_is_issued_after_its_script_asked_this_server() {
    let script_client = |app: &AppState| client(only(&[]), RootCertStore::empty(), own_application(app));
    let server = TestServer::with(Options { script_client: Some(script_client), ..Options::default() }).await;
    set_up_policies(&server).await;
    store_script(&server, "OAUTH2_ACCESS_TOKEN_MODIFICATION", BY_POLICY).await;
    let c1 = json!({
        "coreOAuth2ClientConfig": {"status": "Active", "clientType": "Confidential", "scopes": ["read"]},
        "advancedOAuth2ClientConfig":
            {"tokenEndpointAuthMethod": "client_secret_post", "grantTypes": ["client_credentials"]},
        "overrideOAuth2ClientConfig": {"providerOverridesEnabled": true,
            "accessTokenModificationPluginType": "SCRIPTED", "accessTokenModificationScript": SCRIPT},
        "_verifier": server.app.passwords().hash("secret").await.expect("a hash"),
    });
    let key = DocumentKey::new(&"/alpha".into(), Kind::OAuth2Client, "c1");
    quorate_app::testing::write(&server.app, vec![put(key, Precondition::Any, &c1, vec![], false)])
        .await
        .expect("is written");
    let form =
        [("grant_type", "client_credentials"), ("scope", "read"), ("client_id", "c1"), ("client_secret", "secret")];
    let request = server.post("/am/oauth2/realms/root/realms/alpha/access_token").peer_addr(OTHER);
    let answer = request.form(form).send().await.json();
    assert!(answer["access_token"].is_string() && answer["granted"] == json!(true), "{answer}");
}

#[apply(async_test!)]
async fn requests_to_this_server_are_authenticated_limited_and_recorded_as_the_clients() {
    let settings = TopicSettings { topics: Topic::ALL.into(), ..TopicSettings::default() };
    let (audit, events) = Audit::recording(settings);
    let server = TestServer::with_audit(audit).await;
    set_up_policies(&server).await;
    assert!(server.app.audit().settle(Duration::from_secs(10)));
    drop(events.try_iter().collect::<Vec<_>>());

    // Nothing may leave this process.
    let script = Script::new(&server.app, client(only(&[]), RootCertStore::empty(), own_application(&server.app)));
    let home = format!("https://am.example.com:8443/am/json{ALPHA}");
    let login = format!("{home}/authenticate?authIndexType=service&authIndexValue=AgentLogin");
    let sign_in = async |secret| {
        let headers = [
            ("X-OpenAM-Username", "gate"),
            ("X-OpenAM-Password", secret),
            ("Content-Type", "application/json"),
            ("Accept-API-Version", "resource=2.1"),
            // Neither is up to a script.
            ("X-Forwarded-For", "198.51.100.1"),
            ("X-ForgeRock-TransactionId", "made-up"),
        ];
        script.send("POST", &login, &headers, "{}").await
    };
    assert_eq!(sign_in("close sesame").await.status, 401);
    let signed_in = sign_in("open sesame").await;
    assert_eq!((signed_in.status, signed_in.cause), (200, None), "{}", signed_in.body);
    let session =
        serde_json::from_str::<Value>(&signed_in.body).expect("JSON")["tokenId"].as_str().expect("a token").to_owned();

    let question =
        json!({"resources": ["api://w/r"], "application": "w", "subject": {"claims": {"sub": "x", "subject": "c1"}}});
    let evaluate = format!("{home}/policies?_action=evaluate");
    let headers = [
        ("iPlanetDirectoryPro", &*session),
        ("Content-Type", "application/json"),
        ("Accept-API-Version", "resource=1.0"),
    ];
    let decided = script.send("POST", &evaluate, &headers, &question.to_string()).await;
    let rows: Value = serde_json::from_str(&decided.body).expect("JSON");
    assert_eq!((decided.status, &rows[0]["actions"]), (200, &json!({"GRANT": true})), "{}", decided.body);
    let (_, rest) = headers.split_first().expect("three");
    assert_eq!(script.send("POST", &evaluate, rest, &question.to_string()).await.status, 401, "a session is needed");
    let large = format!("\"{}\"", "x".repeat(limits().json_bytes));
    assert_eq!(script.send("POST", &evaluate, &headers, &large).await.status, 413, "limits hold");

    assert!(server.app.audit().settle(Duration::from_secs(10)));
    let events: Vec<Value> = events.try_iter().collect();
    let transaction = TransactionId::of(&script.request);
    assert!(events.iter().any(|event| event["eventName"] == "AM-LOGIN-COMPLETED"), "{events:?}");
    assert_eq!(events.iter().filter(|event| event["eventName"] == "AM-ACCESS-OUTCOME").count(), 5);
    for event in events {
        assert_eq!(event["transactionId"], transaction.as_str(), "{event}");
        if event["topic"] == "access" {
            assert_eq!(event["client"]["ip"], OTHER.ip().to_string(), "{event}");
        }
    }
}

/// The script sends a request to this server that runs the same script, and so on. All use the thread of this test.
#[apply(async_test!)]
async fn scripts_wait_for_each_other_to_the_third_level_and_never_for_a_free_thread() {
    const AGAIN: &str = r#"
        function validate() {
            var request = new org.forgerock.http.protocol.Request();
            request.setMethod("GET").setUri("https://am.example.com:8443/am/again");
            var response = httpClient.send(request).get();
            return [response.getStatus().getCode() + " " + response.getEntity().getString()];
        }"#;

    async fn run(request: &HttpRequest, app: &AppState) -> Result<String, NoResult> {
        let runner = Runner { app, realm: &"/alpha".into(), http: request, policies: None };
        let input = json!({"function": "validate"}).as_object().cloned().expect("an object");
        let result = runner.run(&["OAUTH2_VALIDATE_SCOPE"], SCRIPT, input).await?;
        Ok(result[0].as_str().expect("text").to_owned())
    }

    async fn again(request: HttpRequest, app: web::Data<AppState>) -> HttpResponse {
        match run(&request, &app).await {
            Ok(answer) => HttpResponse::Ok().body(answer),
            Err(error) => HttpResponse::InternalServerError().body(error.to_string()),
        }
    }

    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    store_script(&server, "OAUTH2_VALIDATE_SCOPE", AGAIN).await;
    let data = web::Data::new(server.app.clone());
    let home = home(
        move || App::new().app_data(data.clone()).route("/am/again", web::get().to(again)),
        "127.0.0.1:8080".parse().expect("an address"),
        limits(),
    );
    let script = Script::new(&server.app, client(only(&[]), RootCertStore::empty(), home));
    let runs = (0..4).map(|_| run(&script.request, &server.app));
    for answer in futures_util::future::join_all(runs).await {
        let refused = javascript::Failure::TooDeep;
        assert_eq!(answer.expect("a result"), format!("200 200 500 {refused}"));
    }
}

#[apply(async_test!)]
async fn a_script_decides_about_the_request_but_not_about_the_connection() {
    let server = TestServer::new().await;
    let remote = Remote::start(OK, None).await;
    let address = format!("127.0.0.1:{}", remote.port);
    let script = Script::new(&server.app, client(only(&[&address]), RootCertStore::empty(), nowhere()));
    let headers = [
        ("X-Test", "näh"),
        ("Host", "other.example.com"),
        ("Content-Length", "1"),
        ("transfer-encoding", "chunked"),
        ("Connection", "close, X-Test"),
        ("Upgrade", "h2c"),
    ];
    for _ in 0..2 {
        let answer = script.send("PUT", &format!("http://{address}/a?b=c d#e"), &headers, "body").await;
        assert_eq!((answer.status, &*answer.body, answer.cause), (200, "hi", None));
        assert_eq!(answer.headers, [("content-length".to_owned(), "2".to_owned())]);
    }
    let expected = format!(
        "PUT /a?b=c%20d HTTP/1.1\r\nx-test: nÃ¤h\r\nuser-agent: Quorate/{}\r\nhost: {address}\r\ncontent-length: 4\r\n\r\nbody",
        env!("CARGO_PKG_VERSION")
    );
    assert_eq!(remote.heard(), [expected.clone(), expected]);
    assert_eq!(*remote.connections.lock().expect("no panic"), 1, "it is used again");

    let large = "x".repeat(MAX_REQUEST + 1);
    let file = tempfile::NamedTempFile::new().expect("a file");
    let file_url = format!("file://{}", file.path().display());
    let url = format!("http://{address}/");
    for (method, uri, name, value, body) in [
        ("GET", url.as_str(), "X-A", "b\r\nX-C: d", ""),
        ("GET", &url, "X-A\r\nX-C", "d", ""),
        ("GET", &url, "X A", "b", ""),
        ("GET / HTTP/1.1\r\nX-A: b\r\n\r\nGET", &url, "X-A", "b", ""),
        ("CONNECT", &url, "X-A", "b", ""),
        ("POST", &url, "X-A", "b", &large),
        ("POST", &url, "X-A", &large, ""),
        ("GET", "/relative", "X-A", "b", ""),
        ("GET", &file_url, "X-A", "b", ""),
        ("GET", &url.replace("127.", "u:p@127."), "X-A", "b", ""),
    ] {
        let refused = script.send(method, uri, &[(name, value)], body).await;
        assert!(!cause(&refused).is_empty(), "{method} {uri}");
    }
    assert_eq!(remote.heard().len(), 2, "nothing was sent");
}

#[apply(async_test!)]
async fn answers_come_as_they_are_within_time_and_size() {
    let server = TestServer::new().await;
    let redirect = "HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n";
    let body = "x".repeat(MAX_RESPONSE);
    let fits = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len());
    let too_large =
        format!("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{:x}\r\n{body}x\r\n0\r\n\r\n", body.len() + 1);
    let mut servers = Vec::new();
    for answer in [redirect, &fits, &too_large, "nonsense\r\n\r\n", ""] {
        servers.push(Remote::start(answer, None).await);
    }
    let closed = TcpListener::bind("127.0.0.1:0").await.expect("a port").local_addr().expect("an address");
    let script = Script::new(&server.app, client(only(&["127.0.0.1"]), RootCertStore::empty(), nowhere()));
    let [redirect, fits, too_large, nonsense, silent] = servers.as_slice() else { panic!("five") };
    let url = |remote: &Remote| format!("http://127.0.0.1:{}/a", remote.port);

    let answer = script.get(&url(redirect)).await;
    assert_eq!((answer.status, redirect.heard().len()), (302, 1), "the script decides whether to go there");
    assert!(answer.headers.contains(&("location".into(), "/b".into())));
    assert_eq!(script.get(&url(fits)).await.body.len(), MAX_RESPONSE);
    assert_eq!(cause(&script.get(&url(too_large)).await), Failure::TooLarge.to_string());
    assert!(!cause(&script.get(&url(nonsense)).await).is_empty());
    assert!(cause(&script.get(&format!("http://{closed}/")).await).contains("refused"));
    let late = script.until(Instant::now(), "GET", &url(silent), &[], "").await;
    assert_eq!(cause(&late), Failure::Late.to_string());
}

#[apply(async_test!)]
async fn servers_of_this_machine_are_called_only_if_the_configuration_names_them() {
    let server = TestServer::new().await;
    let (remote, other) = (Remote::start(OK, None).await, Remote::start(OK, None).await);
    let public = OutgoingSettings { public_hosts: true, ..only(&[&format!("localhost:{}", remote.port)]) };
    let script = Script::new(&server.app, client(public, RootCertStore::empty(), nowhere()));
    assert_eq!(script.get(&format!("http://LOCALHOST:{}/", remote.port)).await.status, 200);
    for host in ["127.0.0.1", "localhost", "0x7f.1", "2130706433", "[::ffff:127.0.0.1]", "0"] {
        let url = format!("https://{host}:{}/", other.port);
        assert!(cause(&script.get(&url).await).contains("no public address"), "{host}");
        let plain = url.replace("https:", "http:");
        assert!(cause(&script.get(&plain).await).contains("only by https"), "{host}");
    }
    let script = Script::new(&server.app, client(only(&[]), RootCertStore::empty(), nowhere()));
    let refused = script.get(&format!("https://localhost:{}/", other.port)).await;
    assert!(cause(&refused).contains("name it in `scripts.allowed_hosts`"));
    assert_eq!(*other.connections.lock().expect("no panic"), 0);
    // The system sends to the second address from the first.
    assert_eq!(["127.0.0.1", "127.0.0.5"].map(|address| is_own(address.parse().expect("an address"))), [true, false]);
}

#[apply(async_test!)]
async fn a_server_proves_who_it_is() {
    let server = TestServer::new().await;
    let (ca_key, key) = (KeyPair::generate().expect("a key"), KeyPair::generate().expect("a key"));
    let mut ca = CertificateParams::default();
    ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let certificate = ca.self_signed(&ca_key).expect("a CA");
    let issuer = Issuer::new(ca, ca_key);
    let named = CertificateParams::new(["localhost".to_owned()]).and_then(|params| params.signed_by(&key, &issuer));
    let mut roots = RootCertStore::empty();
    roots.add(certificate.der().clone()).expect("a CA");
    // Also makes the provider of this process known.
    let trusting = client(only(&["localhost", "127.0.0.1"]), roots, nowhere());
    let remote = ServerConfig::builder().with_no_client_auth().with_single_cert(
        vec![named.expect("a certificate").der().clone()],
        PrivatePkcs8KeyDer::from(key.serialize_der()).into(),
    );
    let remote = Remote::start(OK, Some(Arc::new(remote.expect("a pair")).into())).await;
    let url = format!("https://localhost:{}/", remote.port);
    let script = Script::new(&server.app, trusting);
    assert_eq!(script.get(&url).await.body, "hi");
    let wrong_name = script.get(&url.replace("localhost", "127.0.0.1")).await;
    assert!(cause(&wrong_name).contains("certificate"), "{:?}", wrong_name.cause);
    let strict = Script::new(&server.app, client(only(&["localhost"]), RootCertStore::empty(), nowhere()));
    assert!(cause(&strict.get(&url).await).contains("UnknownIssuer"));
    assert_eq!(remote.heard().len(), 1);
}

#[apply(async_test!)]
async fn the_short_way_home_can_be_turned_off() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let remote = Remote::start(OK, None).await;
    let address = format!("127.0.0.1:{}", remote.port);
    let base = json!({"source": "FIXED_VALUE", "fixedValue": format!("http://{address}")});
    let path = format!("{ALPHA}/realm-config/services/baseurl");
    assert_eq!(server.admin_send("PUT", &path, base).await.status, 201);
    let url = format!("http://{address}/am/json/health/live");
    for (call_home_over_network, expected) in [(false, "{\"live\":true}"), (true, "hi")] {
        let settings = OutgoingSettings { call_home_over_network, ..only(&[&address]) };
        let script = Script::new(&server.app, client(settings, RootCertStore::empty(), own_application(&server.app)));
        assert_eq!(script.get(&url).await.body, expected);
        // Other paths of the host may belong to another application.
        assert_eq!(script.get(&url.replace("/am/", "/openidm/")).await.body, "hi");
    }
}

#[test]
fn an_allowed_host_is_a_name_or_an_address_with_or_without_a_port() {
    let covers = |allowed: &str, url: &str| {
        let allowed: AllowedHost = allowed.parse().expect(allowed);
        allowed.covers(&Url::parse(url).expect("a URL"))
    };
    for (allowed, url, fine) in [
        ("sms.example.com", "https://SMS.example.com/", true),
        ("SMS.example.com.", "http://sms.example.com:8080/", true),
        ("sms.example.com:443", "https://sms.example.com/", true),
        ("sms.example.com:443", "http://sms.example.com/", false),
        ("sms.example.com", "https://sms.example.com.evil.example/", false),
        ("sms.example.com", "https://a.sms.example.com/", false),
        ("::1", "http://[::1]:8080/", true),
        ("[::1]:8080", "http://[0:0::1]:8080/", true),
        ("[::1]:8080", "http://[::1]/", false),
        ("10.0.0.7:80", "http://10.0.0.7/", true),
    ] {
        assert_eq!(covers(allowed, url), fine, "{allowed} {url}");
    }
    for text in ["", "https://a", "a/b", "a b", "a:b", "a:99999", "*.example.com", "u@a", "a:", "[::1"] {
        assert!(text.parse::<AllowedHost>().is_err(), "{text}");
    }
}
