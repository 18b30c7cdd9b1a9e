# shellcheck shell=bash
# Shared setup of the installation tests. Source it from the root of the repository.

source .ci/lib
source deploy/image/lib.sh

fail() { echo "error: $1" >&2 && exit 1; }

[ "$(id -u)" -eq 0 ] || fail "this test starts containers, so it must run as root"
.ci/need ip
.ci/node
umask 022
WORK=$(mktemp -d)
export WORK
trap 'rm -rf --one-file-system "$WORK"' EXIT

# run_isolated NODE_ARGUMENT...: runs a test in new network, mount and PID namespaces. It can use any port and cannot reach another
# machine, and its processes and mounts end with it. The test's own address has the name chat.example.test.
run_isolated() {
  printf '127.0.0.1 localhost\n192.0.2.1 chat.example.test\n' >"$WORK/hosts"
  echo "nameserver 192.0.2.1" >"$WORK/resolv.conf"
  # shellcheck disable=SC2016 # expanded by the inner shell
  timeout --foreground --signal KILL 20m unshare --net --mount --pid --kill-child --mount-proc bash -ec '
    mount --bind "$WORK/hosts" /etc/hosts
    mount -t tmpfs tmpfs /run
    # With systemd-resolved, the file is a link into /run.
    [ -e /etc/resolv.conf ] || install -D /dev/null "$(realpath --canonicalize-missing /etc/resolv.conf)"
    mount --bind "$WORK/resolv.conf" /etc/resolv.conf
    mount -t tmpfs tmpfs /dev/shm
    ip link add eth0 type veth peer name eth1
    ip address add 192.0.2.1/24 dev eth0
    for link in lo eth0 eth1; do ip link set "$link" up; done
    ip route add default dev eth0
    unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
    # The shell remains process 1, which reaps orphans.
    TMPDIR=$WORK node --test-reporter spec "$@" || exit' bash "$@"
}
