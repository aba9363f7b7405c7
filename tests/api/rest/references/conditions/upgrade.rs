//! A value that a user may have chosen under release 0.4 counts at no time.

use super::{
    attributes::{SETTINGS, on, set_writable},
    *,
};
use quorate_app::state::records::migrations::AttributesRecorded;
use quorate_authn::unrecorded_attributes;

const TENANT: &str = "custom-tenant";

/// Returns a realm as release 0.4 leaves it: `eve` has the tenant `victim` from an unknown writer, and `bob` has none.
async fn before_the_upgrade() -> Realm {
    let realm = Realm::new().await;
    realm.user("bob").await;
    realm.user("eve").await;
    realm.send("PUT", "users/eve", json!({TENANT: "victim", "title": "Buyer"})).await;

    let reopening = AttributesRecorded::key().delete(Precondition::Present);
    testing::write(&realm.server.app, vec![reopening]).await.expect("a new cluster has nothing to migrate");
    set_level(&realm, 5).await;
    realm
}

async fn set_level(realm: &Realm, level: u16) {
    let level = put(formats::key().clone(), Precondition::Any, &json!({"level": level}), Vec::new(), false);
    testing::write(&realm.server.app, vec![level]).await.expect("is written");
}

async fn set_writable_as_release_0_4(realm: &Realm, attributes: &[&str]) {
    realm.server.write("/alpha", Kind::Service, "managedUsers", json!({"writableAttributes": attributes})).await;
}

async fn advance(realm: &Realm, leads: bool) {
    unrecorded_attributes::advance(&realm.server.app, &|| leads).await.expect("advances");
}

async fn listed(realm: &Realm, user: &str) -> Value {
    realm.get(&format!("users/{user}")).await["unverifiedAttributes"].take()
}

/// Checks that the tenant of `eve` counts neither before nor after the migration, but once it is confirmed.
async fn counts_only_when_confirmed(realm: &Realm) {
    let eve = Visitor::new(realm, "eve", on(TENANT)).await;
    assert!(!eve.reaches("victim").await);

    advance(realm, true).await;
    assert!(!eve.reaches("victim").await);
    assert_eq!([listed(realm, "eve").await, listed(realm, "bob").await], [json!([TENANT]), Value::Null]);

    realm.send("PUT", "users/eve", json!({"unverifiedAttributes": []})).await;
    advance(realm, true).await;
    assert!(eve.reaches("victim").await);
}

#[apply(async_test!)]
async fn a_setting_that_is_removed_right_after_the_upgrade_is_remembered() {
    let realm = before_the_upgrade().await;
    set_writable_as_release_0_4(&realm, &[TENANT]).await;

    set_level(&realm, 6).await;
    set_writable(&realm, &[]).await;

    counts_only_when_confirmed(&realm).await;
}

#[apply(async_test!)]
async fn a_service_that_is_deleted_during_the_upgrade_is_remembered() {
    let realm = before_the_upgrade().await;
    set_writable_as_release_0_4(&realm, &[TENANT]).await;

    realm.delete(SETTINGS).await;
    advance(&realm, true).await;
    assert_eq!(listed(&realm, "eve").await, Value::Null, "nodes of release 0.4 may still write values");

    set_level(&realm, 6).await;
    counts_only_when_confirmed(&realm).await;
}

#[apply(async_test!)]
async fn a_follower_remembers_a_setting_that_a_node_of_release_0_4_removes() {
    let realm = before_the_upgrade().await;
    set_writable_as_release_0_4(&realm, &[TENANT]).await;

    advance(&realm, false).await;
    set_writable_as_release_0_4(&realm, &[]).await;

    set_level(&realm, 6).await;
    counts_only_when_confirmed(&realm).await;
}

#[apply(async_test!)]
async fn a_default_of_the_cluster_is_remembered() {
    let realm = before_the_upgrade().await;
    let defaults = |attributes: &[&str]| json!({"defaults": {"writableAttributes": attributes}});
    realm.server.write("/", Kind::GlobalService, "managedUsers", defaults(&[TENANT])).await;

    set_level(&realm, 6).await;
    succeeds(realm.server.admin_send("PUT", "/global-config/services/managedUsers", defaults(&[])).await);

    counts_only_when_confirmed(&realm).await;
}

#[apply(async_test!)]
async fn a_value_stays_unverified_when_the_setting_is_removed_after_the_migration() {
    let realm = before_the_upgrade().await;
    set_writable_as_release_0_4(&realm, &[TENANT]).await;

    set_level(&realm, 6).await;
    advance(&realm, true).await;
    set_writable(&realm, &[]).await;

    counts_only_when_confirmed(&realm).await;
}

#[apply(async_test!)]
async fn a_realm_without_the_setting_needs_no_migration() {
    let realm = before_the_upgrade().await;
    set_level(&realm, 6).await;
    let eve = Visitor::new(&realm, "eve", on(TENANT)).await;
    assert!(eve.reaches("victim").await);
    advance(&realm, true).await;

    // From here on, every write is recorded.
    set_writable(&realm, &[TENANT]).await;
    set_writable(&realm, &[]).await;
    advance(&realm, true).await;
    assert!(eve.reaches("victim").await);
}

#[apply(async_test!)]
async fn the_security_review_names_the_attributes_until_they_are_marked() {
    let realm = before_the_upgrade().await;
    advance(&realm, true).await;
    assert_eq!(risks(&realm, "unverifiedAttributes").await, "");

    set_writable_as_release_0_4(&realm, &[TENANT]).await;
    advance(&realm, true).await;
    let risk = risks(&realm, "unverifiedAttributes").await;
    assert!(risk.ends_with("are marked: custom-tenant."), "{risk}");

    set_level(&realm, 6).await;
    advance(&realm, true).await;
    assert_eq!(risks(&realm, "unverifiedAttributes").await, "");
}
