#!/usr/bin/env bash
# try-large-database.sh [PACKAGES]: three members from the .deb under a real systemd, with mutual TLS, encryption, the audit log and an
# archive, and a database of twice their memory. Under a writing client they compact, defragment, save a snapshot, rotate their keys,
# restart, fail over to a standby and come back. It needs what try-packages.sh needs, and `./dev setup`. Everything runs in a network
# namespace of its own.
#
#   MEMORY_MB=512    DATABASE_MB=1024
# shellcheck disable=SC2016 # What runs inside is in single quotes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") peers=$PWD/.peers release=bookworm
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release
memory=$((${MEMORY_MB:-512} << 20)) database_mb=${DATABASE_MB:-1024}
source packaging/debian-site.sh
archive=s3://backups/etcd key=file:/etc/etcd/encryption.key data=/var/lib/etcd/default members=(a b c) groups=()
variables=("AWS_ENDPOINT_URL=http://$host:9000" AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY=backup-secret AWS_EC2_METADATA_DISABLED=true)

say()  { printf '%s\n' "$SECONDS s: $*" >&2; }
fail() { say "FAILED: $*"; exit 1; }
source packaging/debian-machine.sh
make_base
if [ -z "${IN_OWN_NETWORK:-}" ]; then
  exec env -i IN_OWN_NETWORK=1 PATH="$PATH" TMPDIR="${TMPDIR:-/tmp}" MEMORY_MB=$((memory >> 20)) DATABASE_MB="$database_mb" \
    unshare --net packaging/try-large-database.sh "$packages"
fi

on() { nsenter -t "${init_pids[$1]}" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "${variables[@]}" "${@:2}"; }
as_root() { on "$1" sh -c '. /etc/etcd/etcdctl.env && etcdctl --dial-timeout=30s --command-timeout=15m "$@"' sh "${@:2}"; }
metric() { on "$1" curl -sf http://127.0.0.1:2381/metrics | awk -v name="$2" '$1 == name { printf "%.0f\n", $2 }'; }

# The result "protocol" is a clean exit before the member is ready, as that of a removed one.
require_no_crash() {
  local name
  for name in "${!init_pids[@]}"; do
    if on "$name" journalctl --quiet -u etcd | grep -aP "Failed with result '(?!protocol)" -B 3 >&2; then fail "$name has crashed"; fi
  done
}

await() {
  local limit=$((SECONDS + 900))
  until "$@" >await.log 2>&1; do
    require_no_crash
    if [ $SECONDS -gt $limit ]; then cat await.log >&2; fail "in vain: $*"; fi
    sleep 2
  done
}

# boot NAME: a fresh machine with the package. A forbidden system call kills its member, so that none goes unnoticed.
boot() {
  local group=''
  # With cgroups of version 1, systemd in a container cannot apply MemoryMax=, so the whole machine gets the limit.
  if [ -d /sys/fs/cgroup/memory ]; then
    group=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/etcd-$$-$1
    mkdir "$group"; groups+=("$group")
    echo $memory >"$group/memory.limit_in_bytes"
  fi
  boot_copy "$base" "$1" "$group"
  mkdir -m 750 "$1/etc/etcd" "$1/etc/systemd/system/etcd.service.d"
  printf '[Service]\nMemoryMax=%d\nSystemCallErrorNumber=\n' $memory >"$1/etc/systemd/system/etcd.service.d/trial.conf"
  printf '%s\n' ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381 ETCD_QUOTA_BACKEND_BYTES=$((database_mb << 22)) \
    ETCD_STANDBY_LEARNERS=spare >"$1/etc/etcd/etcd.conf"
  cp "$packages"/etcd_*_"$(dpkg --print-architecture)".deb "$1/debs/etcd.deb"
  on "$1" dpkg -i /debs/etcd.deb >>"$1.log" 2>&1
  on "$1" install -m 400 -o etcd /dev/stdin "${key#file:}" <encryption.key
}

# set_up NAME init|join ARGUMENT…
set_up() {
  on "$1" etcd "$2" --name "$1" --address "$net.${numbers[$1]}" "${@:3}" >set-up.log
  grep -q '^Start it' set-up.log || fail "$(cat set-up.log)"
  on "$1" systemctl enable --quiet --now etcd
  [ "$(metric "$1" etcd_server_memory_heap_limit_bytes)" -le $memory ] || fail "$1 has no memory limit"
}

# join NAME INVITER
join() { set_up "$1" join "$(as_root "$2" member invite "$1" | grep -o 'etcd1-.*')"; }

start_bucket() {
  MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=backup-secret MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off MINIO_CI_CD=on \
    "$peers/minio-server/bin/minio" server --quiet --address $host:9000 minio >minio.log 2>&1 &
  await curl -sf -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user backup:backup-secret http://$host:9000/backups
}

put_megabyte() { as_root a put "large/$1" <value; }

# Four clients write. The first tenth is written twice, so that there is something to compact.
fill() {
  local first i client clients=()
  head -c $((1 << 20)) /dev/urandom >value
  for first in 1 2 3 4; do
    for i in $(seq $first 4 "$database_mb") $(seq $first 4 $((database_mb / 10))); do await put_megabyte "$i"; done &
    clients+=($!)
  done
  for client in "${clients[@]}"; do wait "$client"; done
}

# The client runs on the machine that this link names, with the endpoints there.
point_client_at() { ln -sfn "$1" client; }

keep_writing() {
  local i=0
  while [ ! -e stop-writing ]; do
    i=$((i + 1))
    if as_root "$(readlink client)" --command-timeout=30s put "writer/$i" x >/dev/null 2>>failures.log
    then echo "writer/$i" >>acknowledged
    else echo "writer/$i" >>failed; fi
    sleep 0.3
  done
}

# step ETCDCTL-ARGUMENT…
step() {
  say "etcdctl $*"
  as_root a "$@" >&2 || { require_no_crash; fail "etcdctl $*"; }
}

maintain() {
  local name
  step compact --physical "$(metric a etcd_debugging_mvcc_current_revision)"
  step defrag --cluster
  say "etcdctl snapshot save"
  on a sh -c '. /etc/etcd/etcdctl.env && ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS%%,*} etcdctl snapshot save /root/copy.db' >&2
  step encryption rotate
  await as_root a encryption status
  step pki rotate
  for name in "${members[@]}"; do
    say "restarting $name"
    on "$name" timeout 900 systemctl restart etcd
    await as_root "$name" endpoint health --cluster
  done
}

has_stopped() { [[ $(on "$1" systemctl show --value -p SubState etcd) =~ ^(dead|failed)$ ]]; }

# "Fail over" of docs/deploy/sites.md. The old members then return, and must stay down.
fail_over() {
  local name
  if [ -s failed ]; then cat failures.log >&2; fail "writes have failed during the maintenance"; fi
  say "failing over"
  for name in "${members[@]}" spare; do on "$name" systemctl stop etcd; done
  on spare etcdutl recover --fence --yes >&2
  on spare systemctl start etcd
  point_client_at spare
  for name in "${members[@]}"; do
    on "$name" systemctl start --no-block etcd
    await on "$name" test -e $data/member/removed
    await has_stopped "$name"
  done
}

# rejoin NAME INVITER
rejoin() {
  say "$1 joins again"
  on "$1" systemctl stop etcd
  on "$1" mv $data/member $data/member.old
  join "$@"
  await as_root "$2" endpoint health --cluster
}

# "Return to the main site" of the same guide.
come_back() {
  local name
  for name in "${members[@]}"; do rejoin "$name" spare; done
  point_client_at c
  rejoin spare a
}

archive_replays_to() { on a etcdutl archive verify $archive --encryption-key $key -w json | grep -E "\"replayedRevision\":$1\b"; }

verify() {
  local name bytes
  require_no_crash
  as_root a get --prefix writer/ --keys-only >stored
  if grep -vxFf stored acknowledged >&2; then fail "these acknowledged writes are lost"; fi
  for name in "${members[@]}"; do
    bytes=$(metric "$name" etcd_mvcc_db_total_size_in_bytes)
    echo "$name has a database of $((bytes >> 20)) MB, and $((memory >> 20)) MB of memory"
    [ "$bytes" -gt $memory ] || fail "the database of $name fits its memory"
    on "$name" sh -c 'etcd check && { etcdutl audit verify /var/log/etcd/* || [ $? = 3 ]; }' >&2
  done
  await as_root a archive status
  await archive_replays_to "$(metric a etcd_debugging_mvcc_current_revision)"
  echo "$(wc -l <acknowledged) writes were acknowledged and kept, $(wc -l <failed) failed from the failover on, and no member crashed"
  [ -s acknowledged ] || fail "the client wrote nothing"
}

finish() {
  local name
  set +e
  for name in "${!init_pids[@]}"; do on "$name" journalctl -u etcd -o cat >"$name.journal"; done
  destroy "${!init_pids[@]}"
  jobs -p | xargs -r kill
  wait
  rm -rf minio
  if [ ${#groups[@]} -gt 0 ]; then find "${groups[@]}" -depth -type d -delete; fi
}

rm -rf "$work/large"; mkdir "$work/large"; cd "$work/large"
export HOME=$PWD
trap finish EXIT
touch acknowledged failed
openssl rand -hex 32 >encryption.key
make_bridge
start_bucket
for name in "${members[@]}" spare; do boot "$name"; done
set_up a init --archive-url $archive --encryption-key $key
for name in b c spare; do join $name a; done
await as_root a endpoint health --cluster

say "writing $database_mb MB"
fill
point_client_at c
keep_writing &
writer=$!
maintain
fail_over
come_back
touch stop-writing
wait $writer
verify
