//! Tests of the threads that a backend creates, lists and hands over.

use super::{Caller, Checks, Tenant, column, id_of};
use messenger_tests::cluster::Cluster;
use serde_json::{Value, json};

/// The external ids of a list of threads, read in pages of two.
async fn listed(backend: &Caller, query: &str, checks: &Checks) -> Vec<Value> {
    let (mut ids, mut cursor) = (Vec::new(), String::new());
    for _ in 0..10 {
        let page =
            checks.status(&backend.call(&format!("GET /v1/backend/threads?page_size=2{query}{cursor}")).await, 200);
        let found = column(&page["threads"], "external_id");
        checks.holds(found.len() <= 2, &format!("the page is too long: {page}"));
        ids.extend(found);
        let Some(next) = page["next_cursor"].as_str() else { return ids };
        cursor = format!("&cursor={next}");
    }
    checks.fail(&format!("the list for {query} does not end"));
    ids
}

/// The admins of a thread.
async fn admins(reader: &Caller, thread: &str) -> Value {
    let page = reader.call(&format!("GET /v1/threads/{thread}/participants?role=admin")).await.json();
    if page["participants"].is_array() { json!(column(&page["participants"], "user_id")) } else { page }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backend_creates_a_thread_once_despite_privacy_settings() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    let (ann, bob) = (tenant.user("ann"), tenant.user("bob"));
    checks.success(&ann.send("PUT /v1/users/me/contacts", &json!({"from": "nobody"})).await);
    checks.status(&bob.send("POST /v1/threads", &json!({"type": "1_TO_1", "participants": ["ann"]})).await, 403);

    for kind in ["1_TO_1", "GROUP"] {
        let (line, new) =
            (format!("PUT /v1/backend/threads/{kind}"), json!({"type": kind, "participants": ["ann", "bob"]}));
        let elsewhere = tenant.backend.at(&cluster, 2);
        let (first, second) = tokio::join!(tenant.backend.send(&line, &new), elsewhere.send(&line, &new));
        let mut statuses = [first.status.as_u16(), second.status.as_u16()];
        statuses.sort_unstable();
        checks.equal("the statuses of two creations", &json!(statuses), &json!([200, 201]));
        let thread = id_of(&first.json());

        let repeat =
            checks.status(&tenant.create(kind, &json!({"type": kind, "participants": ["ann", "eve"]})).await, 200);
        checks.equal("the repeat", &json!([repeat["id"], repeat["external_id"]]), &json!([thread, kind]));
        let mut members = column(&repeat["participants"], "user_id");
        members.sort_by_key(Value::to_string);
        checks.equal("the participants", &json!(members), &json!(["ann", "bob"]));
        checks.problem(&tenant.create(kind, &json!({"type": "CHANNEL", "title": "Other"})).await, "conflict");

        let seen = checks.status(&ann.call(&format!("GET /v1/threads/{thread}")).await, 200);
        checks.equal("the state", &seen["me"]["state"], &json!("accepted"));
        checks.status(&bob.say(&thread, "hello").await, 202);
        checks.equal("the history", &ann.contents(&thread).await, &json!(["hello"]));
    }
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backend_lists_threads_by_member_type_metadata_and_activity() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    let (backend, mut threads) = (&tenant.backend, Vec::new());
    for (id, kind, other, state) in [
        ("a", "GROUP", "bob", "open"),
        ("b", "GROUP", "cid", "closed"),
        ("c", "1_TO_1", "bob", "open"),
        ("d", "CHANNEL", "bob", "closed"),
        ("e", "GROUP", "cid", "open"),
    ] {
        let title = (kind != "1_TO_1").then_some(id);
        let new = json!({"type": kind, "title": title, "participants": ["ann", other], "metadata": {"state": state}});
        threads.push(id_of(&checks.status(&tenant.create(id, &new).await, 201)));
    }
    let own = json!({"type": "GROUP", "participants": ["eve"]});
    checks.status(&tenant.user("dee").send("POST /v1/threads", &own).await, 201);
    checks.status(&tenant.user("ann").say(&threads[1], "hello").await, 202);
    let active = checks.status(&backend.call("GET /v1/backend/threads/b").await, 200);
    let active = active["updated_at"].as_str().unwrap_or_default();

    let (since, before) = (format!("&active_since={active}"), format!("&active_before={active}"));
    for (query, expected) in [
        ("", json!(["a", "b", "c", "d", "e", null])),
        ("&member=bob", json!(["a", "c", "d"])),
        ("&member=nobody", json!([])),
        ("&type=GROUP", json!(["a", "b", "e", null])),
        ("&metadata_key=state&metadata_value=open", json!(["a", "c", "e"])),
        ("&member=cid&type=GROUP&metadata_key=state&metadata_value=open", json!(["e"])),
        (since.as_str(), json!(["b"])),
        (before.as_str(), json!(["a", "c", "d", "e", null])),
    ] {
        let mut ids = listed(backend, query, &checks).await;
        ids.sort_by_key(Value::to_string);
        checks.equal(&format!("the list for {query} at "), &json!(ids), &expected);
    }
    for (query, expected) in [
        ("&order=activity", json!(["b", null, "e", "d", "c", "a"])),
        ("&order=activity&member=ann", json!(["b", "e", "d", "c", "a"])),
    ] {
        checks.equal(&format!("the list for {query} at "), &json!(listed(backend, query, &checks).await), &expected);
    }

    let page = checks.status(&backend.call("GET /v1/backend/threads?page_size=1").await, 200);
    let rest = format!("GET /v1/backend/threads?cursor={}", page["next_cursor"].as_str().unwrap_or_default());
    checks.problem(&backend.call(&format!("{rest}&type=GROUP")).await, "invalid_cursor");
    checks.problem(&Tenant::new(&cluster).await.backend.call(&rest).await, "invalid_cursor");
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_patient_does_not_inherit_the_admin_role() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    let (doctor, nurse) = (tenant.user("doctor"), tenant.user("nurse"));
    let patient = tenant.device("a-patient", "phone", Some("participant"));
    for user in [&doctor, &nurse, &patient] {
        checks.status(&user.call("GET /v1/users/me").await, 200);
    }
    let mut new = json!({"type": "CHANNEL", "title": "Support", "participants": ["a-patient", "nurse"]});
    let own = id_of(&checks.status(&doctor.send("POST /v1/threads", &new).await, 201));
    new["admins"] = json!(["doctor"]);
    let managed = id_of(&checks.status(&tenant.create("support", &new).await, 201));

    // In a user's thread, only the role prevents it. In the backend's thread, no member inherits.
    for (thread, successors) in [(&own, json!(["nurse"])), (&managed, json!([]))] {
        checks.equal("the first admins", &admins(&tenant.backend, thread).await, &json!(["doctor"]));
        checks.status(&doctor.call(&format!("DELETE /v1/threads/{thread}/participants/doctor")).await, 204);
        checks.settles("the successors", &successors, async || admins(&tenant.backend, thread).await).await;
        checks.status(&nurse.call(&format!("DELETE /v1/threads/{thread}/participants/nurse")).await, 204);
        checks.status(&patient.say(thread, "hello").await, 202);
        checks.equal("the last admins", &admins(&tenant.backend, thread).await, &json!([]));
        let archive = patient.send(&format!("PATCH /v1/channels/{thread}"), &json!({"archived": true})).await;
        checks.problem(&archive, "forbidden");
    }
    let promotion = format!("PATCH /v1/threads/{managed}/participants/a-patient");
    checks.success(&tenant.backend.send(&promotion, &json!({"role": "admin"})).await);
    checks.equal("the appointed admins", &admins(&tenant.backend, &managed).await, &json!(["a-patient"]));
    let publish = patient.send(&format!("PATCH /v1/channels/{managed}"), &json!({"visibility": "public"})).await;
    checks.problem(&publish, "forbidden");
    checks.finish();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_conversation_is_handed_over_with_or_without_its_history() {
    let (cluster, checks) = (Cluster::shared(), Checks::default());
    let tenant = Tenant::new(&cluster).await;
    let [patient, second, third, late] = ["patient", "second", "third", "late"].map(|user| tenant.user(user));
    let mut new = json!({"type": "GROUP", "participants": ["patient", "first"]});
    let thread = id_of(&checks.status(&tenant.create("support", &new).await, 201));
    let question = id_of(&checks.status(&patient.say(&thread, "question").await, 202));
    let add = format!("POST /v1/threads/{thread}/participants");
    let sharing = |user: &str| json!({"user_ids": [user], "history": true});

    checks.status(&tenant.backend.send(&add, &sharing("second")).await, 200);
    checks.status(&tenant.backend.send(&add, &json!({"user_ids": ["late"]})).await, 200);
    checks.status(&tenant.backend.call(&format!("DELETE /v1/threads/{thread}/participants/first")).await, 204);
    let rules = json!({"add_members": "everyone"});
    checks.status(&tenant.backend.send(&format!("PATCH /v1/threads/{thread}/rules"), &rules).await, 200);
    checks.problem(&late.send(&add, &sharing("third")).await, "forbidden");
    checks.status(&second.send(&add, &sharing("third")).await, 200);
    checks.status(&second.say(&thread, "reply").await, 202);
    for reader in [&patient, &second, &third, &tenant.backend] {
        checks.equal("the whole history", &reader.contents(&thread).await, &json!(["reply", "question"]));
        checks.status(&reader.call(&format!("GET /v1/messages/{question}")).await, 200);
    }
    checks.equal("the later history", &late.contents(&thread).await, &json!(["reply"]));
    let found = async |user: &Caller| {
        json!(column(&user.call("GET /v1/search/messages?q=question").await.json()["results"], "score").len())
    };
    checks.settles("the number of results with the history", &json!(1), async || found(&second).await).await;
    checks.equal("the number of results without the history", &found(&late).await, &json!(0));

    new["encryption"] = json!("e2e");
    let encrypted = id_of(&checks.status(&tenant.create("encrypted", &new).await, 201));
    let add = format!("POST /v1/threads/{encrypted}/participants");
    checks.problem(&tenant.backend.send(&add, &sharing("second")).await, "invalid_request");
    checks.finish();
}
