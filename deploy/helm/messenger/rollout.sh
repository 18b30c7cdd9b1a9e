#!/bin/sh
# Replaces the pods of a Helm release one at a time, so that they use the current pod template:
#
#   rollout.sh [RELEASE [NAMESPACE]]
#
# The script evicts pods. The disruption budget allows an eviction only while all other pods are ready, even if something else is
# evicting pods at the same time. If the script is interrupted, run it again to resume.
set -eu

release=${1:-messenger} namespace=${2:-}
set=statefulset/$release
kubectl() { command kubectl "$@" ${namespace:+"--namespace=$namespace"}; }
of_set() { kubectl get "$set" --output="jsonpath={$1}"; }

pauses=0
pause() {
    pauses=$((pauses + 1))
    [ "$pauses" -le 300 ] || { echo "error: no progress for 10 minutes; check the pods of $set" >&2 && exit 1; }
    sleep 2
}

generation=$(of_set .metadata.generation)
# Wait until the controller has observed the latest change.
until [ "$(of_set .status.observedGeneration)" -ge "$generation" ]; do pause; done
revision=$(of_set .status.updateRevision) namespace=$(of_set .metadata.namespace)

# Lists outdated pods that are not terminating, last pod first.
outdated() {
    kubectl get pods --selector="app=$release,controller-revision-hash!=$revision" \
        --output='jsonpath={range .items[*]}{.metadata.name} {.metadata.deletionTimestamp}{"\n"}{end}' |
        awk 'NF == 1' | sort -r
}

evict() {
    printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s","namespace":"%s"}}' "$1" "$namespace" |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" --filename=- 2>&1
}

while pods=$(outdated) && [ -n "$pods" ]; do
    # After another upgrade, every replacement would count as outdated, and this loop would never end.
    latest=$(of_set .status.updateRevision)
    [ "$latest" = "$revision" ] || { revision=$latest && continue; }
    for pod in $pods; do
        if said=$(evict "$pod"); then
            echo "replacing $pod"
            pauses=0
            break
        fi
        case $said in
        # Another pod is not ready. If that pod is also outdated, this loop reaches it and evicts it first.
        *"disruption budget"* | *"not found"*) ;;
        *) echo "$pod: $said" >&2 && exit 1 ;;
        esac
    done
    pause
done
# The last evicted pod can still be ready, so wait for its replacement first.
replicas=$(of_set .spec.replicas)
for count in updatedReplicas readyReplicas; do
    kubectl wait "--for=jsonpath={.status.$count}=$replicas" "$set" --timeout=10m
done
