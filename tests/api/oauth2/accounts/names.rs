//! A stranger cannot register a name or address that stands for another identity.

mod adoption;

use super::*;

impl Realm {
    /// Fills in the registration. Returns the number of the mail, if one is sent.
    async fn start_registration(&self, name: &str, address: &str) -> Option<usize> {
        let (browser, sent) = (Browser::new(self), self.smtp.messages().len());
        let page = browser.open(&format!("{LOGIN}?realm=/alpha&service=Registration")).await;
        let fields =
            [("IDToken1", name), ("IDToken2", "A"), ("IDToken3", "B"), ("IDToken4", address), ("IDToken5", PASSWORD)];
        browser.fill(&page, &fields).await.says("Check your mail").then_some(())?;
        self.smtp.message(sent + 1).await;
        Some(sent + 1)
    }

    async fn confirm(&self, mail: usize) {
        let browser = Browser::new(self);
        proceed(&browser, browser.open(&self.link(mail).await).await, &[]).await;
    }

    async fn user_count(&self) -> u64 {
        self.admin_get("/alpha/users?_queryFilter=true").await.json["resultCount"].as_u64().expect("a count")
    }
}

#[apply(async_test!)]
async fn names_of_deleted_clients_addresses_and_look_alikes_are_taken() {
    let realm = Realm::new().await;
    realm.set("realm-config/agents/OAuth2Client/batch", json!({})).await;
    assert_eq!(realm.admin("DELETE", "/alpha/realm-config/agents/OAuth2Client/batch").send().await.status, 200);
    let taken = ["batch", "bаtch", MAIL, "ceo@example.com", "dеmo", "ｄemo", "derno", "amadmin", "nеwcomer"];
    let free = ["newcomer", "user1@example.com"];
    for (number, name) in free.into_iter().chain(taken).enumerate() {
        let before = realm.user_count().await;
        if let Some(mail) = realm.start_registration(name, &format!("user{number}@example.com")).await {
            realm.confirm(mail).await;
        }
        assert_eq!(realm.user_count().await > before, free.contains(&name), "{name}");
    }
}

#[apply(async_test!)]
async fn a_verified_address_belongs_to_one_user() {
    let realm = Realm::new().await;
    let mail = realm.smtp.message(realm.start_registration("mallory", MAIL).await.unwrap()).await;
    assert!(mail.text.contains("belongs to the account demo") && !mail.text.contains("href"), "{}", mail.text);

    // Both links are sent before either is used.
    let first = realm.start_registration("erin", "erin@example.com").await.unwrap();
    let second = realm.start_registration("mallory", "Erin@example.com").await.unwrap();
    assert!(realm.smtp.message(second).await.text.contains("the account mallory"));
    tokio::join!(realm.confirm(first), realm.confirm(second));
    let owners = quorate_authn::email::users_with(&realm.app, &"/alpha".into(), "mail", "erin@example.com").await;
    assert_eq!(owners.unwrap().len(), 1);
}

#[apply(async_test!)]
async fn names_of_clients_in_any_case_and_of_metadata_documents_are_taken() {
    let realm = Realm::new().await;
    realm.set("realm-config/agents/OAuth2Client/Billing", json!({})).await;
    // Earlier releases stored only the client.
    realm.client("/alpha", "Payroll", json!({})).await;

    let taken = ["billing", "BILLING", "payroll", "https://app.example.com/client.json", "HTTPS://app.example.com/a"];
    for (number, name) in ["bill"].into_iter().chain(taken).enumerate() {
        let before = realm.user_count().await;
        if let Some(mail) = realm.start_registration(name, &format!("user{number}@example.com")).await {
            realm.confirm(mail).await;
        }
        assert_eq!(realm.user_count().await > before, name == "bill", "{name}");
    }
}
