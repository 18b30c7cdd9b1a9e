#!/bin/sh
# Issues a certificate for each pod in messenger.yaml and stores them in the Secret that the pods mount:
#
#   certificates.sh DIRECTORY CLUSTER NODE...
#
# DIRECTORY holds the CA, which is created if it does not exist. CLUSTER is cluster.id. The NODE arguments are the node ids of
# messenger-0, messenger-1 and so on. Run the script again before you add a pod and before the certificates expire.
set -eu

[ $# -ge 3 ] || { sed -n '2,7s/^# \{0,1\}//p' "$0" >&2; exit 2; }
directory=$1 cluster=$2
shift 2

[ -e "$directory/ca.key" ] || messenger cert ca --dir "$directory"
pod=0 files=--from-file=ca.pem=$directory/ca.pem
for node; do
    messenger cert node --dir "$directory" --cluster "$cluster" --node "$node" --host "messenger-$pod.messenger,messenger,localhost"
    for end in pem key; do
        files="$files --from-file=messenger-$pod.$end=$directory/node-$node.$end"
    done
    pod=$((pod + 1))
done
# shellcheck disable=SC2086 # one argument for each file
kubectl create secret generic messenger-tls $files --dry-run=client --output=yaml | kubectl apply --server-side --filename=-
