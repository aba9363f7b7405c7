//! All servers here are on loopback, and belong to their test.

use super::{
    mock_smtp::{MockSmtpServer, ReplyOverrides, TlsMode},
    *,
};
use crate::testing::{certificate, mailer_settings};
use tokio::net::TcpSocket;

fn letter() -> MailMessage {
    let content =
        Content { from: "us@example.com", to: "you@example.com", subject: "Hello", text: "A\n.\nB", is_html: false };
    MailMessage::write(content).expect("a letter")
}

fn server(port: u16, security: Security) -> Server {
    Server { host: "127.0.0.1".into(), port, security, login: None }
}

fn mailer(settings: MailerSettings) -> Mailer {
    Mailer::new(settings, RootCertStore::empty())
}

async fn sent(overrides: ReplyOverrides) -> (Result<(), Failure>, MockSmtpServer) {
    let smtp = MockSmtpServer::with(TlsMode::Plain, overrides).await;
    let settings = MailerSettings { time: Duration::from_millis(300), ..mailer_settings() };
    (mailer(settings).send(&server(smtp.port, Security::Plain), &letter()).await, smtp)
}

#[actix_web::test]
async fn a_letter_arrives() {
    let smtp = MockSmtpServer::start().await;
    let password = "secret".to_owned().into();
    let login = Some(Login { username: "us".into(), password, oauth2: None });
    let server = Server { login, ..server(smtp.port, Security::Plain) };
    assert_eq!(mailer(mailer_settings()).send(&server, &letter()).await, Ok(()));
    let arrived = smtp.message(1).await;
    assert_eq!((&*arrived.from, arrived.to), ("FROM:<us@example.com>", vec!["TO:<you@example.com>".to_owned()]));
    assert_eq!((&*arrived.login, arrived.is_encrypted), ("\0us\0secret", false));
    assert_eq!(arrived.text.replace("\r\n", "\n"), "A\n.\nB");
    for header in ["Subject: Hello", "Auto-Submitted: auto-generated", "Message-ID: <", "Date: "] {
        assert!(arrived.head.contains(header), "{header} in {}", arrived.head);
    }
}

#[actix_web::test]
async fn connections_are_encrypted_as_configured() {
    let (tls, roots) = certificate();
    let trusting = Mailer::new(mailer_settings(), roots);
    for (offers, security) in
        [(TlsMode::Tls(tls.clone()), Security::Tls), (TlsMode::StartTls(tls.clone()), Security::StartTls)]
    {
        let smtp = MockSmtpServer::with(offers, Vec::new()).await;
        assert_eq!(trusting.send(&server(smtp.port, security), &letter()).await, Ok(()), "{security:?}");
        assert!(smtp.message(1).await.is_encrypted);
        // A certificate of an unknown CA ends the conversation.
        let refused = mailer(mailer_settings()).send(&server(smtp.port, security), &letter()).await;
        assert!(matches!(refused, Err(Failure::Unreachable(_))), "{refused:?}");
        assert_eq!(smtp.messages().len(), 1);
    }
    // Whoever removes the offer from the server's reply does not get the letter in plaintext.
    let smtp = MockSmtpServer::with(TlsMode::Plain, Vec::new()).await;
    let refused = trusting.send(&server(smtp.port, Security::StartTls), &letter()).await;
    assert!(matches!(refused, Err(Failure::Invalid(_))), "{refused:?}");
    // Neither does whoever puts replies before the encryption.
    let overrides = vec![("STARTTLS", Some("220 go on\r\n250 injected"))];
    let smtp = MockSmtpServer::with(TlsMode::StartTls(tls), overrides).await;
    let refused = trusting.send(&server(smtp.port, Security::StartTls), &letter()).await;
    assert!(refused.is_err() && smtp.messages().is_empty(), "{refused:?}");
}

#[actix_web::test]
async fn failures_tell_whether_to_try_again() {
    let refused = |code: &str, is_temporary| Err(Failure::Rejected { code: code.into(), is_temporary });
    for (overrides, expected) in [
        (vec![("CONNECT", None)], Err(Failure::Late)),
        (vec![("EHLO", None)], Err(Failure::Late)),
        (vec![("CONNECT", Some("421 busy"))], refused("421", true)),
        (vec![("CONNECT", Some("554 no"))], refused("554", false)),
        (vec![("RCPT", Some("450 later you@example.com"))], refused("450", true)),
        (vec![("RCPT", Some("550 nobody like you@example.com"))], refused("550", false)),
        (vec![(".", Some("451 later"))], refused("451", true)),
        (vec![("MAIL", None)], Err(Failure::Late)),
        (vec![("RCPT", None)], Err(Failure::Late)),
        (vec![("DATA", None)], Err(Failure::Late)),
        // The server may have the letter.
        (vec![(".", None)], Err(Failure::Unclear)),
        // It has the letter for sure.
        (vec![("QUIT", None)], Ok(())),
    ] {
        let (result, _) = sent(overrides.clone()).await;
        assert_eq!(result, expected, "{overrides:?}");
        assert!(!format!("{result:?}").contains("you@"), "the log holds no addresses");
    }
    let (result, _) = sent(vec![("CONNECT", Some("HTTP/1.1 200 OK"))]).await;
    assert!(matches!(result, Err(Failure::Unreachable(_))), "{result:?}");
    // A port without a server: it is bound, so that nobody else gets it, and not listened to.
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind("127.0.0.1:0".parse().expect("an address")).expect("a port");
    let port = socket.local_addr().expect("an address").port();
    let result = mailer(mailer_settings()).send(&server(port, Security::Plain), &letter()).await;
    assert!(matches!(result, Err(Failure::Unreachable(_))), "{result:?}");
}

/// The servers are on loopback: those that may not be used see no connection.
#[actix_web::test]
async fn realms_use_only_servers_that_the_configuration_allows() {
    let smtp = MockSmtpServer::start().await;
    let host = |text: &str| text.parse::<AllowedHost>().expect("a host");
    let other_port = host(&format!("127.0.0.1:{}", smtp.port ^ 1));
    for (allowed_hosts, public_hosts) in [(vec![], true), (vec![], false), (vec![other_port], true)] {
        let settings = MailerSettings { allowed_hosts, public_hosts, ..MailerSettings::default() };
        let refused = mailer(settings.clone()).send(&server(smtp.port, Security::Plain), &letter()).await;
        assert_eq!(refused, Err(Failure::NotAllowed), "{settings:?}");
    }
    assert_eq!(smtp.connections(), 0);
    let named = host(&format!("127.0.0.1:{}", smtp.port));
    let settings = MailerSettings { allowed_hosts: vec![named], public_hosts: false, ..MailerSettings::default() };
    assert_eq!(mailer(settings).send(&server(smtp.port, Security::Plain), &letter()).await, Ok(()));
}

#[actix_web::test]
async fn xoauth2_gets_one_token_for_several_messages() {
    use crate::web_client::{Options, WebClient, testing::scripted_server};
    let issued = "HTTP/1.1 200 OK\r\ncontent-length: 38\r\n\r\n{\"access_token\":\"t\",\"expires_in\":3600}";
    let (token_endpoint, _requests) = scripted_server(vec![vec![issued]]).expect("a port");
    let http = WebClient::with_options(Options::trusting(RootCertStore::empty()));
    let client = oauth2::OAuth2Client { http, token_endpoint, id: "c".into(), scope: "s".into() };
    let smtp = MockSmtpServer::with(TlsMode::Plain, vec![("EHLO", Some("250-mock\r\n250 AUTH XOAUTH2")); 3]).await;
    let mailer = mailer(mailer_settings());
    let send = async |oauth2| {
        let login = Some(Login { username: "us".into(), password: "secret".to_owned().into(), oauth2 });
        mailer.send(&Server { login, ..server(smtp.port, Security::Plain) }, &letter()).await
    };
    assert!(send(None).await.expect_err("no password is sent").to_string().contains("XOAUTH2"));
    assert_eq!([send(Some(client.clone())).await, send(Some(client)).await], [Ok(()), Ok(())]);
    assert_eq!(smtp.message(2).await.login, "user=us\x01auth=Bearer t\x01\x01");
}

#[actix_web::test]
async fn only_a_local_part_needs_smtputf8() {
    let smtp = MockSmtpServer::start().await;
    for (to, is_sent) in [("b@bücher.example", true), ("ü@example.com", false)] {
        let message =
            MailMessage::write(Content {
                from: "Bü <a@bücher.example>", to, subject: "ü", text: "ü", is_html: false
            })
            .expect("valid");
        assert_eq!(
            mailer(mailer_settings()).send(&server(smtp.port, Security::Plain), &message).await.is_ok(),
            is_sent
        );
    }
    assert_eq!(smtp.message(1).await.to, ["TO:<b@xn--bcher-kva.example>"]);
}
