//! Requests of resource servers and clients.

use super::*;
use futures_util::future::join_all;
use quorate_crypto::macaroon::Macaroon;

#[apply(async_test!)]
async fn only_a_realm_with_the_service_offers_uma() {
    let clinic = Clinic::new().await;
    let metadata = |base: &str| clinic.server.get(&format!("{base}/.well-known/uma2-configuration")).send();
    for base in [UMA, ALPHA] {
        let told = metadata(base).await;
        assert_eq!(told.field("issuer"), ISSUER);
        assert_eq!(told.field("permission_endpoint"), format!("https://am.example.com:8443{UMA}/permission_request"));
        assert!(told.text.contains(GRANT));
    }
    assert_eq!(metadata("/am/uma/beta").await.status, 404);
    assert!(!clinic.server.get("/am/oauth2/beta/.well-known/openid-configuration").send().await.text.contains(GRANT));
    let grant = clinic.server.form_request("/am/oauth2/beta/access_token", &[("grant_type", GRANT)]).send().await;
    assert_eq!(grant.oauth2_error().1, "unsupported_grant_type");
    clinic.server.cut_off(true);
    assert_eq!(clinic.protect("GET", "resource_set", json!({})).await.status, 503, "G7");
}

#[apply(async_test!)]
async fn resources_are_registered_replaced_and_deleted() {
    let clinic = Clinic::new().await;
    let path = format!("resource_set/{}", clinic.id);
    let read = clinic.protect("GET", &path, json!({})).await;
    let page = format!("https://am.example.com:8443/am/XUI/?realm=/alpha#uma/share/{}", clinic.id);
    assert_eq!(
        read.json(),
        merged(knee(&["read", "note", "print"]), &json!({"_id": clinic.id, "user_access_policy_uri": page}))
    );
    for body in [
        json!([]),
        json!({"name": "n"}),
        json!({"resource_scopes": [""]}),
        json!({"resource_scopes": vec!["s"; 33]}),
        json!({"resource_scopes": [], "icon_uri": "javascript:1"}),
        json!({"resource_scopes": [], "description": "x".repeat(5000)}),
        knee(&[]),
    ] {
        assert_eq!(
            clinic.protect("POST", "resource_set", body.clone()).await.oauth2_error().1,
            "invalid_request",
            "{body}"
        );
    }
    assert_eq!(clinic.protect("GET", "resource_set", json!({})).await.json(), json!([clinic.id]));
    assert_eq!(clinic.protect("PATCH", &path, json!({})).await.oauth2_error().1, "unsupported_method_type");
    for (method, status) in [("PUT", 200), ("PUT", 412), ("DELETE", 412)] {
        let request = clinic
            .server
            .request(method, &format!("{UMA}/{path}"))
            .json(knee(&["read"]))
            .header("If-Match", read.header_text("etag"));
        assert_eq!(request.bearer(&clinic.pat).send().await.status, status);
    }
    let ticket = json!([{"resource_id": clinic.id, "resource_scopes": ["note"]}]);
    assert_eq!(clinic.protect("POST", "permission_request", ticket).await.oauth2_error().1, "invalid_scope");
    for status in [204, 404] {
        assert_eq!(clinic.protect("DELETE", &path, json!({})).await.status, status);
    }
    let copies = join_all((0..5).map(|_| clinic.protect("POST", "resource_set", knee(&[])))).await;
    assert_eq!(copies.iter().filter(|reply| reply.status == 201).count(), 1, "a name is given once");
}

#[apply(async_test!)]
async fn a_pat_is_for_one_owner_and_one_server_and_an_rpt_is_no_access_token() {
    let mut clinic = Clinic::new().await;
    let (rpt, path) = (clinic.rpt("mira").await, format!("resource_set/{}", clinic.id));
    assert_eq!(clinic.opens(&rpt).await, "note read");
    assert!(!clinic.server.is_active("clinic", &rpt).await);
    for (owner, server) in [("eve", "Archive"), ("mira", "lab")] {
        clinic.pat = clinic.tokens(owner, server, "uma_protection").await.field("access_token");
        for method in ["GET", "PUT", "DELETE"] {
            assert_eq!(clinic.protect(method, &path, knee(&[])).await.status, 404);
        }
        assert_eq!(clinic.protect("GET", "resource_set", json!({})).await.json(), json!([]));
        let ticket = json!({"resource_id": clinic.id, "resource_scopes": ["read"]});
        assert_eq!(clinic.protect("POST", "permission_request", ticket).await.oauth2_error().1, "invalid_resource_id");
        assert_eq!(clinic.opens(&rpt).await, "");
    }
    let of_client = clinic.server.token("Archive", "uma_protection").await;
    let without_scope = clinic.tokens("mira", "Archive", "read").await.field("access_token");
    for (token, status) in [(of_client, 401), (rpt, 401), (without_scope, 403)] {
        clinic.pat = token;
        assert_eq!(clinic.protect("GET", &path, json!({})).await.status, status);
    }
}

#[apply(async_test!)]
async fn g4_a_ticket_counts_once_and_needs_the_clients_own_id_token() {
    let clinic = Clinic::new().await;
    let of_other = clinic.tokens("mira", "other", "openid").await.field("id_token");
    let access = clinic.tokens("mira", "clinic", "openid").await.field("access_token");
    let mut ticket = clinic.ticket(&["read"]).await;
    for proof in ["", &of_other, &access] {
        let reply = clinic.grant("clinic", &ticket, &[("claim_token", proof), ("claim_token_format", ID_TOKEN)]).await;
        assert_eq!((reply.status, &*reply.field("error")), (403, "need_info"));
        assert_eq!(clinic.redeem("mira", &ticket, "").await.oauth2_error(), error(400, "invalid_grant", INVALID_GRANT));
        ticket = reply.field("ticket");
    }
    assert_eq!(clinic.grant("other", &ticket, &[]).await.oauth2_error().1, "invalid_grant");
    let reply = clinic.redeem("mira", &ticket, "").await;
    let rpt = reply.field("access_token");
    assert_eq!(reply.json(), json!({"access_token": rpt, "token_type": "Bearer", "expires_in": 3600}));
    assert_eq!(clinic.opens(&rpt).await, "read");
    assert_eq!(clinic.redeem("mira", &ticket, "").await.oauth2_error().1, "invalid_grant");
    assert_eq!(clinic.opens(&rpt).await, "", "the replay revokes it");
    let late = clinic.ticket(&["read"]).await;
    clinic.server.advance_clock(121).await;
    assert_eq!(clinic.redeem("mira", &late, "").await.oauth2_error().1, "invalid_grant");
}

#[apply(async_test!)]
async fn the_realm_says_when_a_part_is_enough() {
    let clinic = Clinic::new().await;
    clinic.share("mira", "tomas", &["read", "print"]).await;
    let cases = [
        ("TICKET_PARTIAL", &["read", "note"][..], ""),
        ("REQUEST_PARTIAL", &["read"], "read note"),
        ("REQUEST_NONE", &["read"], "note print"),
    ];
    for (accepted, ..) in cases {
        clinic.set(json!({"grantRptConditions": [accepted], "pendingRequestsEnabled": false})).await;
        for (case, of_ticket, requested) in cases {
            let reply = clinic.redeem("tomas", &clinic.ticket(of_ticket).await, requested).await;
            match case == accepted {
                true => assert_eq!(clinic.opens(&reply.field("access_token")).await, "read"),
                false => assert_eq!((&*reply.field("error"), reply.json().get("ticket")), ("request_denied", None)),
            }
        }
    }
    assert_eq!(clinic.redeem("tomas", &clinic.ticket(&["read"]).await, "fly").await.oauth2_error().1, "invalid_scope");
    clinic.set(json!({"grantResourceOwnerImplicitConsent": false})).await;
    assert_eq!(clinic.ask("mira", &["read"]).await.status, 403);
}

#[apply(async_test!)]
async fn caveats_narrow_rpts_and_pats() {
    let mut clinic = Clinic::new().await;
    let provider = json!({"coreOAuth2Config": {"macaroonTokensEnabled": true}});
    clinic.server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    let narrowed = |token: String| {
        let mut macaroon = Macaroon::parse(&token).expect("a macaroon");
        macaroon.add_first_party(br#"{"scope": "read"}"#);
        macaroon.encode().expect("small")
    };
    assert_eq!(clinic.opens(&narrowed(clinic.rpt("mira").await)).await, "read");
    clinic.pat = narrowed(clinic.tokens("mira", "Archive", "uma_protection").await.field("access_token"));
    assert_eq!(clinic.protect("GET", "resource_set", json!({})).await.status, 403);
}

#[apply(async_test!)]
async fn g3_a_shorter_lifetime_of_tokens_brings_no_revoked_rpt_back() {
    let clinic = Clinic::new().await;
    let set_lifetime = async |seconds: u64| {
        let provider = json!({"coreOAuth2Config": {"accessTokenLifetime": seconds}});
        clinic.server.write("/alpha", Kind::Service, provider::PROVIDER, provider).await;
    };
    set_lifetime(1_000_000).await;
    let ticket = clinic.ticket(&["read"]).await;
    let reply = clinic.redeem("mira", &ticket, "").await;
    let rpt = reply.field("access_token");
    assert_eq!(reply.json()["expires_in"], 86_400);
    set_lifetime(60).await;
    assert_eq!(clinic.opens(&rpt).await, "read");
    assert_eq!(clinic.redeem("mira", &ticket, "").await.oauth2_error().1, "invalid_grant");
    clinic.server.advance_clock(1800).await;
    assert_eq!(clinic.opens(&rpt).await, "");
}

/// G3: the clinic gets the ID token for a token that Tomas has given to another client.
#[apply(async_test!)]
async fn an_rpt_ends_with_the_token_that_was_exchanged_for_its_claims() {
    const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
    let clinic = Clinic::new().await;
    let server = &clinic.server;
    server.client("/alpha", "portal", json!({"advancedOAuth2ClientConfig": {"mayActClients": ["clinic"]}})).await;
    server.client("/alpha", "clinic", json!({"advancedOAuth2ClientConfig": {"grantTypes": [GRANT, EXCHANGE]}})).await;
    clinic.share("mira", "tomas", &["read"]).await;
    let first = clinic.tokens("tomas", "portal", "read").await.field("access_token");
    let exchange = [
        ("grant_type", EXCHANGE),
        ("client_id", "clinic"),
        ("client_secret", SECRET),
        ("subject_token", &first),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:access_token"),
        ("requested_token_type", "urn:ietf:params:oauth:token-type:id_token"),
    ];
    let proof = server.post_endpoint("access_token", &exchange).await.field("access_token");
    let claims = [("claim_token", &*proof), ("claim_token_format", ID_TOKEN)];
    let rpt = clinic.grant("clinic", &clinic.ticket(&["read"]).await, &claims).await.field("access_token");
    assert_eq!(clinic.opens(&rpt).await, "read");
    server
        .post_endpoint("token/revoke", &[("token", &first), ("client_id", "portal"), ("client_secret", SECRET)])
        .await;
    assert_eq!(clinic.opens(&rpt).await, "");
}

#[apply(async_test!)]
async fn an_rpt_and_a_pat_follow_the_settings_of_their_clients() {
    let clinic = Clinic::new().await;
    clinic.share("mira", "tomas", &["read", "note"]).await;
    let rpt = clinic.rpt("tomas").await;
    let for_staff = json!({"coreOpenIDClientConfig": {"allowedGroups": ["staff"]}});
    let staff = async |members: &[&str]| {
        clinic.server.write("/alpha", Kind::Group, "staff", json!({"uniqueMember": members})).await;
    };

    staff(&["tomas"]).await;
    clinic.server.client("/alpha", "clinic", for_staff.clone()).await;
    assert_eq!(clinic.opens(&rpt).await, "note read");
    staff(&[]).await;
    assert_eq!(clinic.opens(&rpt).await, "");

    let serving = json!({"coreOAuth2ClientConfig": {"scopes": ["uma_protection"]}});
    for (settings, status) in [(merged(serving.clone(), &for_staff), 401), (json!({}), 401), (serving, 200)] {
        clinic.server.client("/alpha", "Archive", settings).await;
        assert_eq!(clinic.protect("GET", "resource_set", json!({})).await.status, status);
    }
}

#[apply(async_test!)]
async fn an_opaque_rpt_expires_while_the_log_is_idle() {
    let clinic = Clinic::new().await;
    // The PAT must outlive the RPT, or its own check would advance log time.
    let settings = json!({
        "coreOAuth2ClientConfig": {"scopes": ["openid", "read", "note"], "accessTokenLifetime": 60},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code", GRANT]},
    });
    clinic.server.client("/alpha", "clinic", settings).await;
    clinic.share("mira", "tomas", &["read", "note"]).await;

    let rpt = clinic.rpt("tomas").await;
    assert_eq!(clinic.opens(&rpt).await, "note read");

    let expires = clinic.server.expire_while_idle(&rpt).await;

    assert_eq!(clinic.opens(&rpt).await, "");
    assert!(clinic.server.app.views().log_time() >= expires);
}
