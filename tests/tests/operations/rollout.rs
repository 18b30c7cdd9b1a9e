//! Tests of rolling updates in Kubernetes: the cluster keeps its majority.

use crate::operations::deploy::rendered_chart;
use messenger_tests::workspace;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

/// Why a cluster of three pods always has two.
///
/// - First start, or all pods gone: a node is ready only once its groups have leaders, which takes two nodes. `OrderedReady` makes
///   the second pod when the first is ready, so neither would ever be. Nodes find each other before they are ready
///   (`publishNotReadyAddresses`).
/// - A changed template: under `Parallel`, `RollingUpdate` goes from the last pod to the first and waits only for those that it has
///   replaced. While messenger-0 is not ready it takes messenger-2, and one is left. Later releases of Kubernetes count pods that are
///   not ready, and then take all of those at once, though they may hold a majority. `partition` only chooses which pods that
///   happens to, and `minReadySeconds` how long it waits for those that it replaced. So the controller replaces nothing (`OnDelete`),
///   and `rollout.sh` evicts, which the API server holds against the disruption budget.
/// - A drained machine: evictions go by the same budget. One pod may be unready; it alone may be evicted then, as long as the
///   budget does not always allow that (`AlwaysAllow`): a node that takes no requests still votes.
/// - A node without a majority is not ready, and alive: restarting it would help nobody.
#[test]
fn the_chart_leaves_no_pod_without_a_majority() {
    let Some(documents) = rendered_chart() else { return };
    let [set, budget] = ["StatefulSet", "PodDisruptionBudget"]
        .map(|kind| documents.iter().find(|document| document["kind"] == kind).expect("it is there"));
    let spec = &set["spec"];
    assert_eq!(
        (&spec["podManagementPolicy"], &spec["updateStrategy"]),
        (&"Parallel".into(), &json!({"type": "OnDelete"}))
    );
    let budget = &budget["spec"];
    assert_eq!((&budget["maxUnavailable"], &budget["unhealthyPodEvictionPolicy"]), (&1.into(), &Value::Null));
    assert_eq!(budget["selector"], spec["selector"], "it counts the pods of the set");
    let container = &spec["template"]["spec"]["containers"][0];
    for (probe, path) in [("startupProbe", "/livez"), ("livenessProbe", "/livez"), ("readinessProbe", "/readyz")] {
        assert_eq!(container[probe]["httpGet"]["path"], path, "{probe}");
    }
}

/// Stands in for `kubectl` and a cluster of three pods. Pods are files with a template's revision and whether they are ready; they
/// become ready while `sleep` sleeps. Evictions are held against a budget of one.
const KUBECTL: &str = r#"#!/bin/sh
cd "$PODS" || exit 1
case "$*" in
    *generation*|*observedGeneration*) echo 2 ;;
    *spec.replicas*) echo 3 ;;
    *updateRevision*) echo new ;;
    *metadata.namespace*) echo chat ;;
    "get pods"*) grep -l old messenger-* | sed 's/$/ /' ;;
    "create --raw"*)
        pod=${3%/eviction} pod=${pod##*/}
        unready=$(grep -l unready messenger-* | grep -v "^$pod\$")
        [ -z "$unready" ] || { echo "Cannot evict pod as it would violate the pod's disruption budget."; exit 1; }
        echo "$pod" >> evicted
        echo new unready > "$pod" ;;
    "wait "*) ! grep -q unready messenger-* ;;
    *) echo "unknown: $*" && exit 1 ;;
esac
"#;
const SLEEP: &str =
    "#!/bin/sh\ncd \"$PODS\" && for pod in $(grep -l 'new unready' messenger-*); do echo new > $pod; done\n";

#[test]
fn a_rollout_takes_a_pod_only_while_all_others_are_ready() {
    for (first, order) in [
        ("old", ["messenger-2", "messenger-1", "messenger-0"]),
        ("old unready", ["messenger-0", "messenger-2", "messenger-1"]),
    ] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        for (name, script) in [("kubectl", KUBECTL), ("sleep", SLEEP)] {
            let program = directory.path().join(name);
            fs::write(&program, script).expect("it is writable");
            fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("it is ours");
        }
        for (pod, state) in [("messenger-0", first), ("messenger-1", "old"), ("messenger-2", "old")] {
            fs::write(directory.path().join(pod), state).expect("it is writable");
        }
        let rolled = Command::new(workspace::root().join("deploy/kubernetes/rollout.sh"))
            .env("PATH", format!("{}:{}", directory.path().display(), std::env::var("PATH").expect("it is set")))
            .env("PODS", directory.path())
            .output()
            .expect("the script starts");
        assert!(rolled.status.success(), "{rolled:?}");
        let evicted = fs::read_to_string(directory.path().join("evicted")).expect("some were");
        assert_eq!(evicted.lines().collect::<Vec<_>>(), order, "{rolled:?}");
    }
}
