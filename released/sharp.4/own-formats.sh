#!/bin/bash
# shellcheck source=/dev/null
# own-formats.sh PROGRAMS: opens a managed, encrypted member of 2926f7d, and then brings it back from its archive alone. Prints "ok".
# Needs root, for a network and a /srv of its own. The keys in own-formats.tar.gz were made for this test and protect nothing.
[ "${INSIDE:-}" ] || INSIDE=1 exec unshare -nm bash "$0" "$@"
here=$(cd "$(dirname "$0")" && pwd); PATH=$(cd "$1" && pwd):$PATH; member=
ip link set lo up; mount -t tmpfs none /srv; mkdir /srv/released; cd /srv/released || exit 2
trap '[ -z "$member" ] || kill -9 $member' EXIT
fail() { echo "$1: $(tail -n 1 out)"; exit 1; }
unpack() { rm -rf archive managed; tar xzf "$here/own-formats.tar.gz"; }
color() { (. "$1/etcdctl.env"; etcdctl get /app/color --print-value-only 2>/dev/null); }
serves() {
  etcd --config-file managed/etcd.yaml 2>out & member=$!
  for _ in $(seq 30); do color app >/dev/null && break; sleep 0.3; done
  [ "$(color app)" = blue ] || fail "$1 does not serve its client"
  [ -z "$(color gone)" ] || fail "$1 serves a removed client"
  kill $member; wait $member; member=
}

unpack; serves "the member"
etcdutl audit verify managed/log/audit.log >out 2>&1 || fail "the continued audit log does not verify"
unpack; rm -r managed
etcd init --from "file://$PWD/archive" --encryption-key "file:$PWD/key" --name a --address 127.0.0.1 --dir managed >out 2>&1 || fail "init --from"
serves "the restored member"
echo ok
