//! Users are told by mail when their credentials or addresses change.

use super::*;
use quorate_authn::mail::notices;

#[apply(async_test!)]
async fn the_former_address_is_told_of_each_change() {
    let realm = Realm::new().await;
    let task = actix_web::rt::spawn(notices::run(realm.app.clone()));
    let expect = async |number: usize, says: &str| {
        let mail = realm.smtp.message(number).await;
        assert!(mail.to == [format!("TO:<{MAIL}>")] && mail.text.contains(says), "{:?} {}", mail.to, mail.text);
    };
    realm.set("users/demo", json!({"sn": "No notice"})).await;
    realm.enrol().await;
    expect(1, "was added to the account demo").await;
    realm.set("users/demo", json!({"userpassword": "set by the help desk"})).await;
    expect(2, "The password of the account demo").await;
    realm.set("users/demo", json!({"mail": "thief@example.com"})).await;
    expect(3, "The email address of the account demo").await;
    assert_eq!(realm.smtp.messages().len(), 3);
    task.abort();
}
