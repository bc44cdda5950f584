#!/bin/bash
# shellcheck source=/dev/null
# own-formats.sh PROGRAMS: opens a member of 20f1141 with sealed keys under a company's root, and then brings it back from its archive
# alone. Prints "ok". Needs root, for a network, a /srv and a /dev/shm of its own. The keys in own-formats.tar.gz protect nothing.
[ "${INSIDE:-}" ] || INSIDE=1 exec unshare -nm bash "$0" "$@"
here=$(cd "$(dirname "$0")" && pwd); PATH=$(cd "$1" && pwd):$PATH; member=
ip link set lo up; mount -t tmpfs none /srv; mount -t tmpfs none /dev/shm; mkdir /srv/released; cd /srv/released || exit 2
trap '[ -z "$member" ] || kill -9 $member' EXIT
fail() { echo "$1: $(tail -n 1 out)"; exit 1; }
unpack() { rm -rf archive sealed; tar xzf "$here/own-formats.tar.gz"; }
color() { (. sealed/etcdctl.env; ETCDCTL_CACERT=root.pem etcdctl get /app/color --print-value-only 2>/dev/null); }
serves() {
  etcd --config-file sealed/etcd.yaml 2>out & member=$!
  for _ in $(seq 30); do color >/dev/null && break; sleep 0.3; done
  [ "$(color)" = blue ] || fail "$1 does not serve a client that trusts only the root"
  grep -q 'SEALED KEY' sealed/ca/ca-key.pem || fail "$1 has a plain key"
  kill $member; wait $member; member=
}

unpack; serves "the member"
unpack; rm -r sealed
etcd init --from "file://$PWD/archive" --encryption-key "file:$PWD/encryption.key" --name a --address 127.0.0.1 --dir sealed >out 2>&1 || fail "init --from"
serves "the restored member"
echo ok
