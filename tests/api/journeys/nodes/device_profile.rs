use crate::support::{
    TestServer,
    journeys::{output, types},
};
use quorate_authn::profile::DEVICE_PROFILES;
use serde_json::{Value, json};

const OUTCOMES: [&str; 4] = ["outcome", "true", "false", "unknownDevice"];
const PLACE: &str = "/realms/root/users/demo/devices/profile";

/// Lets a device of `demo` send its profile to a node. Returns the outcome.
async fn run(server: &TestServer, node_type: &str, config: Value, profile: &str) -> String {
    let before = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "profile")][..]),
        ("profile", "DeviceProfileCollectorNode", json!({"deviceLocation": true}), &[("outcome", "node")][..]),
    ];
    server.outcome_tree(&before, node_type, config, &OUTCOMES).await;
    let step = server.submit(&server.start_journey("Asks").await, &["demo".into()]).await;
    assert_eq!(types(&step), ["DeviceProfileCallback"]);
    let reply = server.submit(&step, &[profile.into()]).await;
    if reply.status == 200 { output(&reply, "prompt").to_owned() } else { reply.status.to_string() }
}

fn phone(identifier: &str) -> Value {
    let platform = json!({"deviceName": "Pixel", "version": 33, "jailBreakScore": 0.5});
    json!({"identifier": identifier, "metadata": {"platform": platform, "hardware": {"cpus": [1, 2]}},
        "location": {"latitude": 51.4545, "longitude": -2.5879}})
}

/// Returns the profile with another value at `pointer`.
fn with(pointer: &str, value: Value) -> String {
    let mut profile = phone("one");
    *profile.pointer_mut(pointer).expect("a member") = value;
    profile.to_string()
}

fn saved(server: &TestServer) -> Vec<Value> {
    server.profile("demo").get(DEVICE_PROFILES).and_then(Value::as_array).cloned().unwrap_or_default()
}

#[apply(async_test!)]
async fn a_saved_device_is_recognized() {
    let server = TestServer::for_journeys().await;
    let own = phone("one").to_string();
    let matches = async |config: Value, profile: &str| run(&server, "DeviceMatchNode", config, profile).await;
    assert_eq!(matches(json!({}), &own).await, "unknownDevice");
    assert_eq!(run(&server, "DeviceSaveNode", json!({}), &own).await, "outcome");
    let device = saved(&server).remove(0);
    assert_eq!((&device["id"], &device["alias"]), (&json!("one"), &json!("Pixel")));
    assert_eq!(device["metadata"], phone("one")["metadata"]);

    assert_eq!(matches(json!({}), &own).await, "true");
    assert_eq!(matches(json!({}), &phone("two").to_string()).await, "unknownDevice");
    for (pointer, value, changes) in [
        ("/metadata/platform/version", json!(34), 1),
        ("/metadata/hardware/cpus", json!([3, 2, 1]), 2),
        ("/metadata/platform", json!({"version": 33, "model": "x"}), 3),
        ("/metadata/hardware", json!("none"), 1),
    ] {
        let changed = with(pointer, value);
        assert_eq!(matches(json!({"acceptableVariance": changes - 1}), &changed).await, "false", "{changed}");
        assert_eq!(matches(json!({"acceptableVariance": changes}), &changed).await, "true", "{changed}");
    }
    let mut old = saved(&server);
    old[0]["lastSelectedDate"] = (old[0]["lastSelectedDate"].as_u64().expect("a time") - 2 * 86_400_000).into();
    server.store_user("demo", json!({ DEVICE_PROFILES: old })).await;
    assert_eq!(matches(json!({"expiration": 1}), &own).await, "false");
    assert_eq!(matches(json!({"expiration": 3}), &own).await, "true");
    assert_eq!(matches(json!({"useScript": true}), &own).await, "401", "scripts cannot compare devices");
}

#[apply(async_test!)]
async fn places_are_near_or_far() {
    let server = TestServer::for_journeys().await;
    run(&server, "DeviceSaveNode", json!({}), &phone("one").to_string()).await;
    // 18 km away.
    let away = with("/location", json!({"latitude": 51.3811, "longitude": -2.3590}));
    for (distance, outcome) in [("17.5", "false"), ("18.5", "true"), ("far", "401"), ("-1", "401")] {
        assert_eq!(run(&server, "DeviceLocationMatchNode", json!({"distance": distance}), &away).await, outcome);
        let fence = json!({"locations": ["0,0", "51.4545, -2.5879"], "distance": distance});
        assert_eq!(run(&server, "DeviceGeoFencingNode", fence, &away).await, outcome);
    }
    for nowhere in [json!({}), json!(null), json!({"latitude": 100, "longitude": 0}), json!({"latitude": "51"})] {
        let lost = with("/location", nowhere);
        assert_eq!(run(&server, "DeviceLocationMatchNode", json!({}), &lost).await, "unknownDevice", "{lost}");
        let fence = json!({"locations": ["0,0"], "distance": "100000"});
        assert_eq!(run(&server, "DeviceGeoFencingNode", fence, &lost).await, "false", "{lost}");
    }
}

#[apply(async_test!)]
async fn a_device_may_say_that_it_was_tampered_with() {
    let server = TestServer::for_journeys().await;
    for (said, outcome) in [(json!(0.5), "true"), (json!(0.6), "false"), (json!("0"), "false"), (json!(null), "false")]
    {
        let profile = with("/metadata/platform/jailBreakScore", said);
        let config = json!({"score": "0.5"});
        assert_eq!(run(&server, "DeviceTamperingVerificationNode", config, &profile).await, outcome, "{profile}");
    }
}

/// Browsers without scripts send nothing about themselves.
#[apply(async_test!)]
async fn a_device_without_a_profile_is_unknown() {
    let server = TestServer::for_journeys().await;
    for (node_type, outcome) in [
        ("DeviceSaveNode", "outcome"),
        ("DeviceMatchNode", "unknownDevice"),
        ("DeviceLocationMatchNode", "unknownDevice"),
        ("DeviceGeoFencingNode", "false"),
        ("DeviceTamperingVerificationNode", "false"),
    ] {
        assert_eq!(run(&server, node_type, json!({}), "{}").await, outcome, "{node_type}");
    }
    assert!(saved(&server).is_empty());
}

#[apply(async_test!)]
async fn profiles_are_few_and_small() {
    let server = TestServer::for_journeys().await;
    let long = format!("{{\"identifier\": \"{}\"}}", "x".repeat(300));
    let large = json!({"identifier": "one", "metadata": {"text": "x".repeat(3100)}}).to_string();
    let deep = format!("{{\"identifier\": \"one\", \"metadata\": {}1{}}}", "[".repeat(500), "]".repeat(500));
    for wrong in [&*long, &large, &deep, "[]", "{", "\"one\"", r#"{"identifier": 1}"#, r#"{"metadata": {}}"#] {
        assert_eq!(run(&server, "DeviceSaveNode", json!({}), wrong).await, "401", "{wrong}");
    }
    for name in ["one", "two", "three", "two"] {
        run(&server, "DeviceSaveNode", json!({"maxSavedProfiles": 2}), &phone(name).to_string()).await;
    }
    let names: Vec<_> = saved(&server).iter().map(|device| device["id"].clone()).collect();
    assert_eq!(names, ["three", "two"]);

    let listed = server.admin_get(&format!("{PLACE}?_queryFilter=true")).await;
    assert_eq!(listed.json["resultCount"], 2, "{}", listed.text);
    let first = &listed.json["result"][0];
    assert_eq!((&first["identifier"], &first["alias"]), (&json!("three"), &json!("Pixel")));
    assert_eq!(server.admin("DELETE", &format!("{PLACE}/three")).send().await.status, 200);
    assert_eq!(saved(&server).len(), 1);
}
