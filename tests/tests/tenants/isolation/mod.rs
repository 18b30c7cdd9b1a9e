//! The generated test that calls every operation from outside a tenant, with the ids of that tenant's data.
//!
//! Each response must equal the response for ids that do not exist.

mod requests;
mod transports;
mod victim;

use super::{Caller, Checks, SIZE, Tenant, backend_key, id_of, mask, outcome};
use crate::moderation::administration::with_role;
use futures_util::future::join_all;
use messenger_tests::cluster::Cluster;
use requests::Request;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use victim::{Ids, Victim};

/// Reads that have an effect, or whose result changes without a write.
const UNSTABLE_READS: [&str; 7] = [
    "takeKeys",
    "listEvents",
    "pollWebhookRequests",
    "downloadExport",
    "downloadTaskOutput",
    "getTenantUsage",
    "listAuditRecords",
];

/// A caller outside the victim's tenant.
struct Outsider {
    label: &'static str,
    caller: Caller,
    /// The caller's own tenant.
    tenant: Option<String>,
    /// A thread that the caller may write to.
    thread: String,
    /// The caller can change settings of the whole cluster, so its writes are sent only if they have one of the victim's ids.
    is_privileged: bool,
}

impl Outsider {
    async fn new(label: &'static str, caller: Caller, tenant: Option<String>, checks: &Checks) -> Self {
        let thread = json!({"type": "GROUP", "encryption": "server", "title": "Own", "participants": ["bob"]});
        let is_backend = caller.call("GET /v1/backend/threads").await.status == 200;
        let create = if is_backend { "PUT /v1/backend/threads/own" } else { "POST /v1/threads" };
        let thread = id_of(&checks.status(&caller.send(create, &thread).await, 201));
        Self { label, caller, tenant, thread, is_privileged: false }
    }

    /// The callers in other tenants, each in a separate one. They have the same local ids as the victim's users.
    async fn in_tenants(cluster: &Cluster, checks: &Checks) -> Vec<Self> {
        let (first, second, third) =
            (Tenant::new(cluster).await, Tenant::new(cluster).await, Tenant::new(cluster).await);
        let acting = third.backend.with("messenger-user", "ann");
        vec![
            Self::new("a user of another tenant", first.user("ann"), Some(first.name), checks).await,
            Self::new("another tenant's backend", second.backend, Some(second.name), checks).await,
            Self::new("another tenant's backend for a user", acting, Some(third.name), checks).await,
        ]
    }

    async fn outside_tenants(cluster: &Cluster, checks: &Checks) -> Vec<Self> {
        let admin = Caller::of(Box::pin(with_role(cluster, "admin")).await);
        let backend = Caller::of(backend_key(cluster, "ops").await);
        let privileged = |outsider| Self { is_privileged: true, ..outsider };
        vec![
            privileged(Self::new("a server admin", admin, None, checks).await),
            privileged(Self::new("a backend that names no tenant", backend, None, checks).await),
            Self::new("a user outside tenants", Caller::of(cluster.device(1, "ann", "phone")), None, checks).await,
        ]
    }
}

struct Probe<'a> {
    victim: &'a Victim,
    outsider: &'a Outsider,
    checks: &'a Checks,
}

impl Probe<'_> {
    /// Checks that a text has none of the victim's data, and no internal id.
    fn check_secrets(&self, template: &str, response: &str) {
        let Self { victim, outsider, checks } = *self;
        let internal = outsider.tenant.as_ref().map(|tenant| format!("{tenant}:"));
        let mut secrets = vec![victim.marker.as_str()];
        // The audit log has the ids that the outsiders sent, and the operator's creation of the victim's key.
        if !template.starts_with("GET /v1/admin/audit") {
            secrets.extend(victim.targets.iter().flat_map(Ids::generated));
            // A key for all tenants may list them.
            let lists_tenants = outsider.is_privileged && template.starts_with("GET /v1/backend/");
            secrets.extend((!lists_tenants).then_some(victim.tenant.as_str()));
        }
        secrets.extend(internal.as_deref());
        if let Some(secret) = secrets.into_iter().find(|secret| response.contains(secret)) {
            checks.fail(&format!("{template} reveals {secret} to {}: {response}", outsider.label));
        }
    }

    /// Runs `call`, checks its result for secrets, and returns it without the ids that the request contained.
    async fn observe(&self, template: &str, ids: &Ids, call: &impl AsyncFn(&Ids) -> Value) -> Value {
        let response = ids.conceal(template, &Box::pin(call(ids)).await.to_string());
        self.check_secrets(template, &response);
        let mut response: Value = serde_json::from_str(&response).expect("placeholders keep the JSON valid");
        mask(&mut response);
        // A backend's list is in the order of the threads' random ids, which are masked.
        if template.starts_with("GET /v1/backend/threads?")
            && let Some(threads) = response.pointer_mut("/body/threads").and_then(Value::as_array_mut)
        {
            threads.sort_by_cached_key(Value::to_string);
        }
        response
    }

    /// Checks that `call` returns the same for the victim's ids as for unknown ones, and returns the last result.
    async fn compare(&self, template: &str, call: impl AsyncFn(&Ids) -> Value) -> Value {
        let mut last = Value::Null;
        for (ids, unknown) in self.victim.targets_of(template).iter().zip(&self.victim.unknown) {
            last = self.observe(template, ids, &call).await;
            if ids.is_named_in(template) {
                let unknown = self.observe(template, unknown, &call).await;
                self.checks.equal(&format!("{template} by {}", self.outsider.label), &last, &unknown);
            }
        }
        last
    }

    async fn routes(&self, requests: &[Request]) {
        let Self { victim, outsider, checks } = *self;
        for request in requests {
            let template = request.template();
            let has_ids = victim.targets[0].is_named_in(&template);
            let is_own_write = !has_ids && !request.is_read();
            if is_own_write && outsider.is_privileged {
                continue;
            }
            let call = async |ids: &Ids| outcome(&request.send(&outsider.caller, ids, &outsider.thread).await);
            let result = self.compare(&template, call).await;
            // Equal responses prove nothing if the request was rejected before its ids were looked up. A write to the caller's own
            // data may end the caller's access.
            let is_rejected_early = match result["status"].as_u64().unwrap_or_default() {
                400 => request.is_scoped && victim.targets[0].is_named_in(&request.line),
                401 | 429 => !is_own_write,
                status => status >= 500,
            };
            checks.holds(!is_rejected_early, &format!("{template} by {} tests nothing: {result}", outsider.label));
        }
    }

    async fn run(&self, requests: &[Request]) {
        Box::pin(transports::graphql(self)).await;
        Box::pin(self.routes(requests)).await;
    }
}

/// Everything that the victim's user and backend can read.
async fn snapshot(victim: &Victim, requests: &[Request]) -> BTreeMap<String, Value> {
    let mut responses = BTreeMap::new();
    for request in
        requests.iter().filter(|it| it.is_read() && it.is_scoped && !UNSTABLE_READS.contains(&it.id.as_str()))
    {
        for ids in victim.targets_of(&request.line) {
            for (label, caller) in [("user", &victim.ann), ("backend", &victim.backend)] {
                let mut response = outcome(&request.send(caller, ids, "").await);
                mask(&mut response);
                responses.insert(format!("{} by the victim's {label}", ids.fill(&request.line)), response);
            }
        }
    }
    responses
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_operation_treats_the_ids_of_another_tenant_as_unknown() {
    let (cluster, checks) = (Cluster::start(SIZE), Checks::default());
    let victim = Box::pin(Victim::new(&cluster, &checks)).await;
    let requests = requests::all(&victim, &checks).await;
    assert!(requests.len() > 200);
    let in_tenants = Box::pin(Outsider::in_tenants(&cluster, &checks)).await;
    let outside = Box::pin(Outsider::outside_tenants(&cluster, &checks)).await;
    let [in_tenants, outside] = [&in_tenants, &outside].map(|outsiders| {
        outsiders.iter().map(|outsider| Probe { victim: &victim, outsider, checks: &checks }).collect::<Vec<_>>()
    });
    let users = [&in_tenants[0], &outside[2]];
    for probe in users {
        Box::pin(transports::live_events(probe)).await;
    }

    // A first read can have effects, such as marking messages as delivered.
    Box::pin(snapshot(&victim, &requests)).await;
    let before = Box::pin(snapshot(&victim, &requests)).await;
    let showing = before.values().filter(|response| response.to_string().contains(&victim.marker)).count();
    checks.holds(showing >= 20, &format!("only {showing} reads return the victim's data to the victim"));
    for (what, response) in &before {
        let has_internal_id = response.to_string().contains(&format!("{}:", victim.tenant));
        checks.holds(!has_internal_id, &format!("{what} has an internal id: {response}"));
    }

    for probe in users {
        Box::pin(transports::frames(probe)).await;
        Box::pin(transports::subscriptions(probe)).await;
    }
    // The callers outside tenants share their users, so they take turns.
    let in_turn = async {
        for probe in &outside {
            probe.run(&requests).await;
        }
    };
    tokio::join!(join_all(in_tenants.iter().map(|probe| probe.run(&requests))), in_turn);

    for (what, response) in Box::pin(snapshot(&victim, &requests)).await {
        checks.equal(&format!("{what} has changed at "), &response, &before[&what]);
    }
    checks.finish();
}
