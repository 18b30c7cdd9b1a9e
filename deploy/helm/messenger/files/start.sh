#!/bin/bash
# Runs messenger with the given arguments, and sends it SIGHUP whenever Kubernetes updates a mounted Secret. A renewed certificate
# therefore needs no restart.
set -u
shopt -s nullglob

# A pod without a zone label is a separate zone. The pods in cluster.nodes use their number, as in earlier releases.
if [ -z "${MESSENGER_ZONE:-}" ]; then
  export MESSENGER_ZONE=$POD_NAME
  if grep -qF "\"$MESSENGER_HOST:7501\"" "${0%/*}/node.toml"; then MESSENGER_ZONE=${POD_NAME##*-}; fi
fi

digest() { cat /etc/messenger-{tls,keys}/* /etc/messenger-secrets/*/* | sha256sum; }

loaded=$(digest)
while sleep 10; do
  current=$(digest)
  [ "$current" = "$loaded" ] || kill -HUP $$
  loaded=$current
done &
exec messenger "$@"
