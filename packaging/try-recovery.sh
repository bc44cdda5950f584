#!/usr/bin/env bash
# try-recovery.sh [PACKAGES]: follows the guides of docs/recover on three machines from the .deb, as a script that trusts only exit codes.
# A member is cut off, and old machines return. It fails if an acknowledged write is lost, or if a replaced cluster accepts one.
# It needs what try-packages.sh needs, and `./dev setup`. Everything runs in a network namespace of its own.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") peers=$PWD/.peers release=bookworm
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release
key=file:/etc/etcd/encryption.key
source packaging/debian-site.sh
source packaging/managed-site.sh
numbers+=([d]=5 [e]=6 [f]=7)

say() { printf '%s\n' "$*" >&2; }
fail() { say "FAILED: $*"; exit 1; }
source packaging/debian-machine.sh
make_base
if [ -z "${IN_OWN_NETWORK:-}" ]; then
  exec env -i IN_OWN_NETWORK=1 PATH="$PATH" TMPDIR="${TMPDIR:-/tmp}" unshare --net packaging/try-recovery.sh "$packages"
fi

prepare() {
  local name
  for name in "$@"; do
    boot "$name"
    install -D -m 600 encryption.key "$name/${key#file:}"
    on "$name" chown etcd "${key#file:}"
  done
}

network() { nsenter -t "${init_pids[$1]}" -n ip link set eth0 "$2"; }

client() {
  app/etcdctl --endpoints "https://$net.${numbers[$1]}:2379" --cacert app/ca.pem --cert app/client.pem --key app/client-key.pem \
    --dial-timeout 1s --command-timeout 2s "${@:2}"
}

# write NAME: one put through that machine. The file "acknowledged" gets its key if it succeeds.
write() {
  local key=/app/$1-$EPOCHREALTIME
  client "$1" put "$key" 1 >/dev/null 2>&1 && echo "$key" >>acknowledged
}

# write_often NAME…
write_often() {
  local name
  for name in "$@"; do for _ in {1..20}; do await write "$name"; done; done
}

check_all_kept() {
  await client "$1" get /app/ --prefix --keys-only
  if grep -vxFf await.log acknowledged; then fail "these writes are lost"; fi
  say "ok: $1 has all $(wc -l <acknowledged) acknowledged writes"
}

# let_return NAME…: boots replaced machines with their data, under clients that try to write there from the start.
let_return() {
  local name writers=() before writer
  before=$(wc -l <acknowledged)
  touch returning
  for name in "$@"; do
    while [ -e returning ]; do write "$name" || sleep 0.05; done &
    writers+=($!)
  done
  for name in "$@"; do power_on "$name"; done
  sleep 45 # Longer than a running cluster needs to see a fence.
  rm returning
  for writer in "${writers[@]}"; do wait "$writer"; done
  [ "$(wc -l <acknowledged)" = "$before" ] || fail "a replaced cluster has accepted writes"
  say "ok: $* returned, and accepted no write"
}

cut_off_member() {
  say "A member is cut off"
  as_root c snapshot save /root/backup.db
  network c down
  write_often a b
  local before; before=$(sha256sum <c/root/backup.db)
  if as_root c snapshot save /root/backup.db; then fail "a stale snapshot counts as a backup"; fi
  [ "$(sha256sum <c/root/backup.db)" = "$before" ] || fail "the earlier backup is gone"
}

lose_quorum() {
  say "The two others are lost"
  sleep 3 # The archive has a write after about a second.
  cut_power a b
  network c up
  on c systemctl stop etcd
  on c etcdutl recover --yes
  on c systemctl start etcd
  write_often c
  let_return a b
  check_all_kept c
  local name
  for name in a b; do on $name sh -c 'systemctl stop etcd && mv /var/lib/etcd/*/member /root/'; done
  grow c a b
}

restore_in_place() {
  say "All members are restored, from the snapshot if that is allowed"
  as_root a snapshot save /root/backup.db
  write_often a b c
  await as_root a archive status
  sleep 3
  local name point
  for name in a b c; do on $name systemctl stop etcd; done
  if on a etcdutl restore /root/backup.db; then fail "a snapshot has replaced later writes"; fi
  point=$(on a etcdutl restore $archive -w json | jq -r .point)
  for name in b c; do on $name etcdutl restore $archive --point "$point"; done
  for name in a b c; do on $name systemctl start --no-block etcd; done
  write_often a b c
  check_all_kept b
}

replace_site() {
  say "All machines are lost"
  await as_root a archive status
  sleep 3
  cut_power a b c
  prepare d e f
  set_up d init --from $archive --encryption-key $key
  grow d e f
  write_often d e f
  let_return a b c
  check_all_kept e
}

rm -rf "$work/recovery"; mkdir "$work/recovery"; cd "$work/recovery"
export HOME=$PWD
trap 'rm -f returning; finish' EXIT
make_bridge
start_bucket
(umask 077 && openssl rand -hex 32 >encryption.key)
prepare a b c
set_up a init --archive-url $archive --encryption-key $key
grow a b c
as_root a client add app --prefix /app/ --out /root/app
cp -r a/root/app . && cp a/usr/bin/etcdctl app/
write_often a b c

cut_off_member
lose_quorum
restore_in_place
replace_site
echo "$(wc -l <acknowledged) writes were acknowledged, none is lost, and no replaced cluster has accepted one"
