use crate::support::{TestServer, journeys::types};
use serde_json::json;

#[apply(async_test!)]
async fn a_login_goes_on_without_push_only_by_the_outcome_for_failures() {
    let server = TestServer::for_journeys().await;
    for (captures, status) in [(false, 401), (true, 200)] {
        let ways = [("SENT", "SUCCESS"), ("NOT_REGISTERED", "SUCCESS"), ("SKIPPED", "SUCCESS"), ("FAILURE", "wait")];
        server
            .tree(
                "Push",
                &[
                    ("name", "UsernameCollectorNode", json!({}), &[("outcome", "send")]),
                    ("send", "PushAuthenticationSenderNode", json!({"captureFailure": captures}), &ways),
                    ("wait", "PushWaitNode", json!({}), &[("DONE", "FAILURE"), ("EXITED", "FAILURE")]),
                ],
            )
            .await;
        let reply = server.submit(&server.start_journey("Push").await, &[json!("demo")]).await;
        assert_eq!(reply.status, status, "{}", reply.text);
        if captures {
            assert_eq!(types(&reply), ["PollingWaitCallback", "ConfirmationCallback"]);
        }
    }
}
