#!/bin/bash
# shellcheck source=/dev/null
# own-formats.sh PROGRAMS: opens what 342a804 stored in formats of our own. Prints "ok". Needs root, for a network and a /srv of its own.
# The keys in own-formats.tar.gz were made for this test and protect nothing.
[ "${INSIDE:-}" ] || INSIDE=1 exec unshare -nm bash "$0" "$@"
here=$(cd "$(dirname "$0")" && pwd); PATH=$(cd "$1" && pwd):$PATH; url=http://127.0.0.1:2379; member=
ip link set lo up; mount -t tmpfs none /srv; mkdir /srv/released; cd /srv/released || exit 2; tar xzf "$here/own-formats.tar.gz"
trap '[ -z "$member" ] || kill -9 $member' EXIT
fail() { echo "$1: $(tail -n 1 out)"; exit 1; }
up() { etcd "$@" 2>out & member=$!; }
down() { kill $member; wait $member; member=; }
holds() { # holds EXPECTED FILTER: the member has that content
  for _ in $(seq 100); do curl -sf $url/health >/dev/null && break; sleep 0.2; done
  bash "$here/../dump.sh" etcdctl $url >found.json 2>/dev/null; diff <(jq -S "$2" "$1") <(jq -S "$2" found.json) >out; }

etcdutl audit verify audit/audit.log >out 2>&1 || fail "the audit log does not verify"
etcdutl audit search audit/audit.log --key k/4 2>out | grep -q root || fail "the audit log does not name who deleted k/4"

up --name m1 --data-dir encrypted --encryption-key file:key --audit-log-path audit/audit.log
holds encrypted.json . || fail "the encrypted directory differs"; down
etcdutl audit verify audit/audit.log >out 2>&1 || fail "the continued audit log does not verify"

restored() { # restored EXPECTED FILTER SOURCE [flags]
  rm -rf trial; etcdutl restore "$3" --data-dir trial --name m1 "${@:4}" >out 2>&1 || fail "$3 is not restored"
  up --name m1 --data-dir trial "${@:4}"; holds "$1" "$2" || fail "$3 differs"; down; }
restored plain.json 'del(.hash, .old)' "file://$PWD/archive-plain"
restored encrypted.json 'del(.hash, .old)' "file://$PWD/archive-encrypted" --encryption-key file:key
restored encrypted.json 'del(.hash, .old, .v2)' encrypted.db --encryption-key file:key
etcdutl snapshot status encrypted.db --encryption-key file:recovery.pem >out 2>&1 || fail "the recovery key does not open the snapshot"

up --config-file managed/etcd.yaml
for _ in $(seq 50); do color=$(. app/etcdctl.env; etcdctl get /app/color --print-value-only 2>/dev/null) && break; sleep 0.3; done
[ "$color" = blue ] || fail "the managed member does not serve its client"
token=$(. managed/etcdctl.env; etcdctl member invite b 2>out | awk 'END { print $NF }')
etcd join --name b --address 127.0.0.2 --dir b "$token" >out 2>&1 || fail "the managed member admits nobody"; down
echo ok
