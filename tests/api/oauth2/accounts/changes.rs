//! G14: every flow, with every change of the account between its two halves.

use super::{flows::Flow, *};

#[derive(Clone, Copy, Debug, PartialEq)]
enum Change {
    Name,
    Password,
    Email,
    EmailAndBack,
    Factor,
    Disable,
    DisableAndEnable,
    Delete,
    Recreate,
    WithdrawConsent,
}

impl Change {
    async fn apply(self, realm: &Realm) {
        let send = async |method, path: &str| {
            realm.admin_send(method, &format!("/alpha/users/demo{path}"), json!({})).await.status
        };
        match self {
            Self::Name => realm.set("users/demo", json!({"sn": "Other"})).await,
            Self::Password => realm.set("users/demo", json!({"userpassword": "set by the help desk"})).await,
            Self::Email | Self::EmailAndBack => realm.set("users/demo", json!({"mail": "other@example.com"})).await,
            Self::Factor => assert_eq!(send("POST", "/devices/2fa/oath?_action=reset").await, 200),
            Self::Disable | Self::DisableAndEnable => {
                realm.set("users/demo", json!({"inetUserStatus": "Inactive"})).await
            }
            Self::Delete | Self::Recreate => assert_eq!(send("DELETE", "").await, 200),
            // 404 if no token was issued yet.
            Self::WithdrawConsent => assert!([200, 404].contains(&send("DELETE", "/oauth2/applications/c").await)),
        }
        match self {
            Self::DisableAndEnable => realm.set("users/demo", json!({"inetUserStatus": "Active"})).await,
            Self::EmailAndBack => realm.set("users/demo", json!({"mail": MAIL})).await,
            Self::Recreate => realm.create_demo().await,
            _ => {}
        }
    }

    /// The table of `docs/concepts/security-model.md`.
    fn ends(self, flow: &Flow) -> bool {
        use GrantType::*;
        let is_gone = matches!(self, Self::Disable | Self::Delete);
        let is_new_generation = is_gone || matches!(self, Self::Password | Self::DisableAndEnable | Self::Recreate);
        match flow {
            Flow::Login(_) | Flow::ResetLink => {
                is_new_generation || matches!(self, Self::Email | Self::EmailAndBack | Self::Factor)
            }
            Flow::Grant(
                AuthorizationCode | Implicit | RefreshToken | TokenExchange | Device | Backchannel | UmaTicket,
            ) => is_new_generation || self == Self::WithdrawConsent,
            // These authenticate anew.
            Flow::Grant(Password) => is_gone || self == Self::Password,
            Flow::Grant(JwtBearer | Saml2Bearer) => is_gone,
            Flow::Grant(ClientCredentials) => false,
        }
    }

    async fn check(self, client: Value) {
        let mut wrong = Vec::new();
        for flow in Flow::all() {
            let realm = Box::pin(flow.realm()).await;
            realm.configure_client(client.clone()).await;
            let (secret, session) = realm.enrol().await;
            if flow == Flow::Grant(GrantType::Password) {
                realm.mfa_policy("off").await;
            }
            let proof =
                flow.start(&realm, &secret, &session).await.unwrap_or_else(|| panic!("{flow:?} does not start"));
            self.apply(&realm).await;
            wrong.extend((Box::pin(proof.succeeds(&realm)).await == self.ends(&flow)).then_some(flow));
        }
        assert_eq!(wrong, [], "{self:?}");
    }
}

macro_rules! tests {
    ($($name:ident: $change:ident, $client:expr;)*) => {$(
        #[apply(async_test!)]
        async fn $name() {
            Change::$change.check($client).await;
        }
    )*};
}

tests! {
    an_unrelated_change_ends_nothing: Name, json!({});
    a_new_password: Password, json!({});
    a_new_address: Email, stateless();
    an_address_that_changes_back: EmailAndBack, json!({});
    a_removed_factor: Factor, json!({});
    a_disabled_user: Disable, stateless();
    a_user_who_was_disabled: DisableAndEnable, json!({});
    a_deleted_user: Delete, json!({});
    a_recreated_user: Recreate, stateless();
    withdrawn_consent: WithdrawConsent, json!({});
    withdrawn_consent_with_jwts: WithdrawConsent, stateless();
}

#[apply(async_test!)]
async fn a_link_stays_ended_when_a_new_factor_is_removed_again() {
    let realm = Realm::new().await;
    let resets = async |link: &str| {
        let browser = Browser::new(&realm);
        let page = proceed(&browser, browser.open(link).await, &[]).await;
        proceed(&browser, page, &[("IDToken1", "chosen at the link")]).await;
        browser.user().is_some()
    };
    realm.request_reset(MAIL).await;
    let link = realm.link(1).await;

    realm.enrol().await;
    realm.mfa_policy("off").await;
    Change::Factor.apply(&realm).await;
    assert!(!resets(&link).await);

    realm.request_reset(MAIL).await;
    assert!(resets(&realm.link(2).await).await);
}
