#!/usr/bin/env bash
# Runs the nodes of docker-compose.yml with Docker Compose and Podman. Usage: image.sh BINARY | IMAGE.tar
set -euo pipefail
[[ $# -eq 1 && -f $1 ]] || { echo "usage: $0 BINARY | IMAGE.tar" >&2 && exit 2; }
input=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
source tests/install/lib.sh

.ci/need podman runc iptables netavark aardvark-dns
conda_tool docker-compose 5.5.1 || have docker-compose || fail "this test needs docker-compose 2 or newer, or a conda client to install it"

if [[ $input = *.tar ]]; then
  ln -s "$input" "$WORK/image.tar"
else
  IMAGE_COMPRESSION=none deploy/image/build.sh "$input" "$WORK/image.tar" >/dev/null
fi

# Podman keeps all its state in the test's directory, and does not use systemd.
export CONTAINERS_CONF=$WORK/containers.conf CONTAINERS_STORAGE_CONF=$WORK/storage.conf
cat >"$CONTAINERS_STORAGE_CONF" <<EOF
[storage]
driver = "overlay"
graphroot = "$WORK/storage"
runroot = "/run/storage"
EOF
cat >"$CONTAINERS_CONF" <<EOF
[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
[engine]
# crun does not support hosts that use both versions of cgroups.
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "$WORK/networks"
EOF
run_isolated tests/install/image.test.mjs
