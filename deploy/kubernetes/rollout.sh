#!/bin/sh
# Replaces the pods of messenger.yaml one at a time, so that they use the current pod template:
#
#   rollout.sh
#
# The script evicts pods. The disruption budget allows an eviction only while all other pods are ready, even if something else is
# evicting pods at the same time. If the script is interrupted, run it again to resume.
set -eu

set=statefulset/messenger
of_set() { kubectl get "$set" --output="jsonpath={$1}"; }

# Wait until the controller has observed the latest change.
until [ "$(of_set .metadata.generation)" = "$(of_set .status.observedGeneration)" ]; do sleep 1; done
revision=$(of_set .status.updateRevision) namespace=$(of_set .metadata.namespace)

# Lists outdated pods that are not terminating, last pod first.
outdated() {
    kubectl get pods --selector="app=messenger,controller-revision-hash!=$revision" \
        --output='jsonpath={range .items[*]}{.metadata.name} {.metadata.deletionTimestamp}{"\n"}{end}' |
        awk 'NF == 1' | sort -r
}

evict() {
    printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"}}' "$1" "$namespace" |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename=- 2>&1
}

while pods=$(outdated) && [ -n "$pods" ]; do
    for pod in $pods; do
        if said=$(evict "$pod"); then
            echo "replacing $pod"
            break
        fi
        case $said in
        # Another pod is not ready. If that pod is also outdated, this loop reaches it and evicts it first.
        *"disruption budget"* | *"not found"*) ;;
        *) echo "$pod: $said" >&2 && exit 1 ;;
        esac
    done
    sleep 5
done
kubectl wait --for=condition=Ready pods --selector=app=messenger --timeout=10m
