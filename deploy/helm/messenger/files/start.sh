#!/bin/bash
# Runs messenger with the given arguments, and sends it SIGHUP whenever Kubernetes updates a mounted Secret. A renewed certificate
# therefore needs no restart.
set -u
shopt -s nullglob

digest() { cat /etc/messenger-{tls,keys}/* /etc/messenger-secrets/*/* | sha256sum; }

loaded=$(digest)
while sleep 10; do
  current=$(digest)
  [ "$current" = "$loaded" ] || kill -HUP $$
  loaded=$current
done &
exec messenger "$@"
