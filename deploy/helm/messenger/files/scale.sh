#!/bin/bash
# Drains and removes the nodes whose pods are about to be deleted. If this fails, Helm leaves the StatefulSet unchanged.
# It is safe to run again after an interruption. The Job's deadline limits the waits.
set -euo pipefail

# Argo CD also runs upgrade hooks before the first installation.
[ -n "${CURRENT_REPLICAS:-}" ] || exit 0

# A replaced pod has a new node id, and cannot restart with a configuration that lists its original id.
for pod in ${CURRENT_REPLACED_PODS:-}; do
  if [[ " $REPLACED_PODS " != *" $pod "* ]]; then
    echo "error: replacedPods must still list $pod; instead of rolling back, upgrade with the earlier values and the current replacedPods" >&2
    echo "after a refused rollback, first run: kubectl delete secret --selector owner=helm,name=$RELEASE,status=pending-rollback" >&2
    exit 1
  fi
done

if ! status=$(messenger cluster status); then
  # An upgrade that deletes no pod must be possible while the cluster is down, because it may be the fix.
  [ "$REPLICAS" -lt "$CURRENT_REPLICAS" ] || exit 0
  echo "error: cannot lower replicas while the cluster status is unavailable" >&2
  exit 1
fi

surplus=() listed=0
row="^ *([0-9]+) .* $RELEASE-([0-9]+)\.$RELEASE:7601 "
while read -r line; do
  [[ $line =~ $row ]] || continue
  listed=1
  [ "${BASH_REMATCH[2]}" -lt "$REPLICAS" ] || surplus+=("${BASH_REMATCH[1]}")
done <<<"$status"
if [ "$listed" = 0 ] && [ "$REPLICAS" -lt "$CURRENT_REPLICAS" ]; then
  echo "error: cannot lower replicas, because the cluster status lists no pod of $RELEASE: $status" >&2
  exit 1
fi

# Start all drains first, so that no replica moves to a node that is also leaving.
for node in "${surplus[@]}"; do messenger cluster drain "$node"; done
for node in "${surplus[@]}"; do messenger cluster drain "$node" --wait; done
for node in "${surplus[@]}"; do messenger cluster remove "$node"; done
