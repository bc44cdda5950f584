#!/bin/bash
# shellcheck source=/dev/null
# own-formats.sh PROGRAMS: opens a fenced cluster of 151ab25, which has invitations, and the cluster that replaced it. Prints "ok".
# Needs root, for a network and a /srv of its own. The keys in own-formats.tar.gz were made for this test and protect nothing.
[ "${INSIDE:-}" ] || INSIDE=1 exec unshare -nm bash "$0" "$@"
here=$(cd "$(dirname "$0")" && pwd); PATH=$(cd "$1" && pwd):$PATH; member=
ip link set lo up; mount -t tmpfs none /srv; mkdir /srv/released; cd /srv/released || exit 2
trap '[ -z "$member" ] || kill -9 $member' EXIT
fail() { echo "$1: $(tail -n 1 out)"; exit 1; }
as() { (. "$1/etcdctl.env"; etcdctl "${@:2}" 2>&1); }
serves() {
  etcd --config-file "$1/etcd.yaml" 2>out & member=$!
  for _ in $(seq 30); do as "$1" get /app/color --consistency=s >/dev/null && break; sleep 0.3; done
  [ "$(as "$1" get /app/color --consistency=s --print-value-only)" = "$2" ] || fail "$1 lacks its value"
}
stop() { kill $member; wait $member; member=; }

tar xzf "$here/own-formats.tar.gz"
serves new green; as new put /app/color red >/dev/null || fail "the new cluster takes no write"; stop
mv archive away
serves managed blue; as app put /app/color red | grep -q fenced || fail "the old cluster has forgotten its fence"
as managed get /app/color | grep -q fenced || fail "the old cluster serves a linearizable read"
as managed invitation list >/dev/null || fail "the invitations cannot be read"; stop
echo ok
