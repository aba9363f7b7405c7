//! The account page, and the page that gathers claims.

use super::*;

/// Returns the value of the first form field with this name.
#[track_caller]
fn field(page: &Response, name: &str) -> String {
    let rest = page.text.split(&format!(r#"name="{name}" value=""#)).nth(1);
    rest.and_then(|rest| rest.split('"').next()).unwrap_or_else(|| panic!("no {name} in {}", page.text)).to_owned()
}

#[apply(async_test!)]
async fn the_account_page_approves_shares_and_withdraws() {
    let clinic = Clinic::new().await;
    let page = |user: &str| clinic.server.get("/am/account").session_cookie(&clinic.sessions[user]).send();
    let submit = async |user: &str, fields: &[(&str, &str)]| {
        let csrf = field(&page(user).await, "csrf");
        let fields = [&[("csrf", &*csrf), ("change", "sharing"), ("id", &clinic.id)], fields].concat();
        clinic.server.form_request("/am/account", &fields).session_cookie(&clinic.sessions[user]).send().await
    };
    clinic.ask("tomas", &["read", "note"]).await;
    assert!(!page("tomas").await.text.contains("Knee"));
    let shown = page("mira").await;
    assert!(shown.text.contains("Knee &#60;2026&#62;") && !shown.text.contains("<2026>"));
    let unknown = submit("mira", &[("step", "share"), ("with", "nobody"), ("scope", "read")]).await;
    assert!(unknown.text.contains("Nobody has this user name"));
    assert_eq!(
        submit("mira", &[("step", "share"), ("with", "Eve"), ("scope", "read"), ("scope", "note")]).await.status,
        303
    );
    assert_eq!(clinic.opens(&clinic.rpt("eve").await).await, "note read");
    let approve = [("step", "approve"), ("request", &field(&shown, "request")), ("scope", "read")];
    assert!(submit("eve", &approve).await.text.contains("changed in the meantime"));
    assert_eq!(submit("mira", &approve).await.status, 303);
    let rpt = clinic.rpt("tomas").await;
    for (user, left) in [("eve", "read"), ("mira", "")] {
        submit(user, &[("step", "withdraw"), ("by", "mira"), ("with", "tomas")]).await;
        assert_eq!(clinic.opens(&rpt).await, left);
    }
}

#[apply(async_test!)]
async fn claims_are_gathered_in_the_browser_and_persisted() {
    let clinic = Clinic::new().await;
    let gathering =
        json!({"claimsGathering": {"interactiveClaimsGatheringEnabled": true, "claimsGatheringService": "Strong"}});
    clinic.server.write("/alpha", Kind::Service, "uma", gathering).await;
    clinic.share("mira", "tomas", &["read"]).await;
    let strong = clinic.server.session_with("/alpha", Kind::User, "tomas", &[("Service", "Strong")]).await;
    let endpoint = format!("{UMA}/claims_gathering");
    let always =
        [("client_id", "clinic"), ("state", "s"), ("code_challenge", CHALLENGE), ("code_challenge_method", "S256")];
    let open = |session: &str, more: &[(&str, &str)]| {
        clinic.server.get(&format!("{endpoint}?{}&{}", form(&always), form(more))).session_cookie(session).send()
    };
    let decide = async |page: &Response, csrf: &str, decision: &str| {
        let more =
            [("ticket", &*field(page, "ticket")), ("csrf", csrf), ("decision", decision), ("save_consent", "on")];
        clinic.server.form_request(&endpoint, &[always, more].concat()).session_cookie(&strong).send().await
    };
    let gather = async |decision: &str| {
        let page = open(&strong, &[("ticket", &clinic.ticket(&["read"]).await)]).await;
        clinic.server.advance_clock(200).await;
        assert_eq!(decide(&page, "forged", decision).await.status, 400);
        let back = decide(&page, &field(&page, "csrf"), decision).await.redirected(CALLBACK);
        assert_eq!(
            decide(&page, &field(&page, "csrf"), decision).await.redirected(CALLBACK)["error"],
            "invalid_request",
            "G4"
        );
        assert_eq!(back["state"], "s");
        back
    };
    let refused = clinic.ask("tomas", &["read"]).await;
    assert!(refused.field("redirect_user").ends_with(&endpoint), "an ID token is not enough");
    let ticket = ("ticket", &*refused.field("ticket"));
    assert!(open(&clinic.sessions["tomas"], &[ticket]).await.header_text("location").contains("service=Strong"));
    assert_eq!(open(&strong, &[ticket, ("claims_redirect_uri", "https://other.example.com")]).await.status, 400);
    assert_eq!(gather("deny").await["error"], "access_denied");
    assert_eq!(clinic.grant("clinic", &gather("allow").await["ticket"], &[]).await.oauth2_error().1, "invalid_grant");
    let granted = clinic.grant("clinic", &gather("allow").await["ticket"], &[("code_verifier", VERIFIER)]).await;
    let (rpt, pct) = (granted.field("access_token"), granted.field("pct"));
    assert_eq!([clinic.opens(&rpt).await, clinic.opens(&pct).await], ["read", ""]);
    let again = async |client: &str, pct: &str| {
        clinic.grant(client, &clinic.ticket(&["read"]).await, &[("pct", pct)]).await.status
    };
    assert_eq!([again("clinic", &pct).await, again("other", &pct).await, again("clinic", &rpt).await], [200, 403, 403]);
    clinic.rest("tomas", "DELETE", "oauth2/applications/clinic", json!({})).await;
    assert_eq!((again("clinic", &pct).await, &*clinic.opens(&rpt).await), (403, ""));
}
