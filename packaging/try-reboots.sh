#!/usr/bin/env bash
# try-reboots.sh PACKAGES tpm|vault|rebind: shows that a cluster which reports no problem serves again after all its machines have rebooted.
# Three members from the .deb, with every feature on, go through the events of a year under a writing client. Their key is bound to a TPM,
# or is in Vault. With "rebind", one member has a credential of sharp.6; EARLIER_DEB may name that release's package.
# It needs root and `./dev setup --long`. Everything runs in a network namespace of its own.
set -euo pipefail
packages=$(realpath "${1:?usage: try-reboots.sh PACKAGES tpm|vault|rebind}") trial=${2:?name a trial: tpm, vault or rebind}
earlier=${EARLIER_DEB:+$(realpath "$EARLIER_DEB")}
cd "$(dirname "${BASH_SOURCE[0]}")/.."

peers=$PWD/.peers release=bookworm work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release deb=$(echo "$packages"/etcd_*_"$(dpkg --print-architecture)".deb)
# The archive is in a shared folder, because a bucket would reject machines whose clocks are ahead of its own.
archive=file:///srv/archive
members=(a b c) lists='the first lists' variables=() key_flags=(--encryption-key file:/run/encryption.key)
# The library moves the time of day by what /etc/faketimerc says, but not the times of files.
# Without the last variable, it makes every wait end at once.
clock=("LD_PRELOAD=/usr/lib/$(uname -m)-linux-gnu/faketime/libfaketimeMT.so.1" FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1
  NO_FAKE_STAT=1 FAKETIME_FORCE_MONOTONIC_FIX=0)

say()  { printf '%s\n' "$SECONDS s: $*" >&2; }
fail() { say "FAILED: $*. The journals are in $PWD"; exit 1; }
source packaging/debian-machine.sh
source packaging/debian-site.sh
source packaging/debian-tpm.sh
make_base
make_tpm_base
if [ -z "${IN_OWN_NETWORK:-}" ]; then exec env -i IN_OWN_NETWORK=1 PATH="$PATH" TMPDIR="${TMPDIR:-/tmp}" EARLIER_DEB="$earlier" \
  unshare --net packaging/try-reboots.sh "$packages" "$trial"; fi

on() { nsenter -t "${init_pids[$1]}" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "${clock[@]}" "${@:2}"; }
as_root() { on "$1" sh -c '. /etc/etcd/etcdctl.env && etcdctl --dial-timeout=10s --command-timeout=20s "$@"' sh "${@:2}"; }
vault() { VAULT_ADDR=http://127.0.0.1:8200 VAULT_TOKEN=trial CHECKPOINT_DISABLE=1 "$peers/vault/bin/vault" "$@"; }

# must COMMAND…: its output is left in the file "said".
must() { "$@" >said 2>&1 || { cat said >&2; fail "$*"; }; }

await() {
  local limit=$((SECONDS + 120))
  while [ $SECONDS -lt $limit ]; do if "$@" >said 2>&1; then return; fi; sleep 1; done
  must "$@"
}

# boot NAME PACKAGE: a fresh machine with a fresh TPM.
boot() {
  cp -a "$base-tpm" "$1"; cp "$2" "$1/debs/etcd.deb"; cp faketimerc "$1/etc/"
  echo "DefaultEnvironment=${clock[*]}" >>"$1/etc/systemd/system.conf"
  rm -rf "$1.tpm"; start_tpm "$1" "$lists"; power_on "$1"
  must on "$1" dpkg -i /debs/etcd.deb
}

# boot_for_cluster NAME
boot_for_cluster() {
  boot "$1" "$deb"
  on "$1" chown etcd /srv/archive
  install -D -m 644 recovery-public.pem vault-ca.pem -t "$1/etc/etcd/"
  # The archive's schedule ignores jumps of the clock, so a daily proof would be overdue after each. The trial verifies it at the end.
  echo ETCD_ARCHIVE_PROOF_INTERVAL=9000h >>"$1/etc/etcd/etcd.conf"
}

# set_up NAME init|join ARGUMENT…: "A new cluster" of docs/secure/sealed-keys.md. Only this command gets the secrets.
set_up() {
  on "$1" install -m 600 /dev/stdin /run/encryption.key <encryption.key
  must on "$1" env "${variables[@]}" etcd "$2" --name "$1" --address "$net.${numbers[$1]}" --tpm "${key_flags[@]}" "${@:3}"
  on "$1" rm /run/encryption.key
  must on "$1" timeout 120 systemctl enable --now etcd
}

# join NAME invite|replace
join() {
  await as_root a member "$2" "$1"
  set_up "$1" join "$(grep -o 'etcd1-.*' said)"
  await as_root a endpoint health --cluster
}

# "Vault" of docs/secure/encryption.md.
start_vault() {
  echo "listener \"tcp\" { address = \"$host:8200\", tls_cert_file = \"vault-ca.pem\", tls_key_file = \"vault-key.pem\" }" >vault.hcl
  CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true "$peers/vault/bin/vault" server -config=vault.hcl -dev -dev-root-token-id=trial \
    -dev-no-store-token >vault.log 2>&1 &
  await vault secrets enable transit
  must vault write -f transit/keys/etcd
  printf 'path "transit/%s/etcd" { capabilities = ["update"] }\n' encrypt decrypt | must vault policy write etcd -
  variables+=("VAULT_ADDR=https://$host:8200" VAULT_CACERT=/etc/etcd/vault-ca.pem)
}

# Go's programs ignore libfaketime, so the period is a minute in place of 32 days, and passes several times during the year.
make_token() {
  vault token create -orphan -period=60s -policy=etcd -field=token >vault-token
  variables+=("VAULT_TOKEN=$(cat vault-token)")
}

# A client on machine a writes until that machine shuts down.
start_writing() {
  # shellcheck disable=SC2016 # It runs inside.
  must on a systemd-run sh -c '. /etc/etcd/etcdctl.env
    while key=writer/$(date +%s%N); do etcdctl put $key x && echo $key >>/root/acknowledged; sleep 0.5; done'
  await grep -q writer a/root/acknowledged
}

# Nothing warns, all machines go down together, and they come back by themselves with every acknowledged write.
reboot_all() {
  local name
  await as_root a doctor
  for name in "${members[@]}"; do must on "$name" etcd check; done
  if [ ${#members[@]} -gt 1 ]; then for name in "${members[@]}"; do await as_root a member ok-to-stop "$name" --no-reserve; done; fi
  power_off "${members[@]}"
  for name in "${members[@]}"; do stop_tpm "$name"; start_tpm "$name" "$lists"; power_on "$name"; done
  cat a/root/acknowledged >>expected; rm a/root/acknowledged
  for name in "${members[@]}"; do
    await as_root "$name" endpoint health --cluster
    must on "$name" sh -c ". /etc/etcd/etcdctl.env; ETCDCTL_ENDPOINTS=$net.${numbers[$name]}:2379 etcdctl get --prefix writer/ --keys-only"
    if grep -vxFf said expected >&2; then fail "$name lacks these acknowledged writes"; fi
  done
  say "all members serve after the reboot"
}

update_secure_boot() { lists='the updated lists'; }

# Certificates last 90 days and are renewed by day 72, and a member looks at them every 10 seconds. So none expires within a step.
pass_a_year() {
  local days name
  for days in $(seq 16 16 368); do
    echo "+${days}d" >faketimerc
    for name in "${members[@]}"; do install -m 644 faketimerc "$name/etc/faketimerc.new"; mv "$name"/etc/faketimerc{.new,}; done
    sleep 12
    await as_root a doctor
  done
  openssl x509 -in a/etc/etcd/ssl/server.pem -noout -checkend $((368 * 86400)) >/dev/null || fail "the member has not seen the year pass"
}

# "Change your key" of docs/secure/encryption.md. With Vault, the members also get a new token, and the old one is revoked.
change_the_key() {
  local name secret=encryption-key file=encryption.key old_token
  must as_root a encryption status
  grep -E '^ +data key' said | cut -d, -f1 >earlier-keys
  if [ "$trial" = vault ]; then
    must vault write -f transit/keys/etcd/rotate
    secret=VAULT_TOKEN file=vault-token old_token=$(cat vault-token)
    make_token
  else
    mv encryption.key former.key
    openssl rand -hex 32 >encryption.key
    for name in "${members[@]}"; do must on "$name" etcd secret add $secret - --restart <$file; done
  fi
  for name in "${members[@]}"; do must on "$name" etcd secret set $secret - --restart <$file; done
  if [ "$trial" = vault ]; then must as_root a encryption rotate; fi
  must as_root a encryption status --wait
  if grep -Ff earlier-keys said >&2; then fail "these keys are still in use"; fi
  if [ "$trial" = vault ]; then must vault token revoke "$old_token"; fi
}

# "Replace a member" of docs/operate/members.md.
replace_a_member() {
  destroy b; stop_tpm b
  boot_for_cluster b
  join b replace
  if [ "$trial" != vault ]; then must on b etcd secret add encryption-key - --restart <former.key; fi
}

try_cluster() {
  local name event first_key=()
  openssl genpkey -quiet -algorithm RSA -pkeyopt rsa_keygen_bits:4096 | openssl pkey -pubout -out recovery-public.pem
  must openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=vault -addext "subjectAltName=IP:$host" \
    -keyout vault-key.pem -out vault-ca.pem
  for name in "${members[@]}"; do boot_for_cluster "$name"; done
  if [ "$trial" = vault ]; then start_vault; make_token; key_flags=() first_key=(--encryption-key vault:transit/etcd); fi
  set_up a init --seal-keys "${first_key[@]}" --encryption-recovery-key file:/etc/etcd/recovery-public.pem --archive-url $archive
  for name in b c; do join $name invite; done
  for event in update_secure_boot pass_a_year change_the_key replace_a_member; do
    say "${event//_/ }"
    start_writing; $event; reboot_all
  done
  await as_root a archive status
  must on a etcdutl archive verify $archive
  for name in "${members[@]}"; do must on "$name" sh -c 'etcdutl audit verify /var/log/etcd/* || [ $? = 3 ]'; done
}

# Stored by sharp.6: credentials that are bound to the PCR that systemd chooses, which is that of Secure Boot.
try_rebind() {
  local credential=/etc/etcd/encryption-key.cred
  members=(a)
  boot a "${earlier:-$deb}"
  set_up a init --seal-keys
  if [ -z "$earlier" ]; then must on a systemd-creds encrypt --with-key=host+tpm2 --name=encryption-key - $credential <encryption.key; fi
  cp "$deb" a/debs/etcd.deb
  must on a dpkg -i /debs/etcd.deb
  await as_root a endpoint health
  on a etcd check 2>&1 | tee said >&2 || true
  grep -q 'etcd secret rebind' said || fail "etcd check does not warn of $credential"
  await doctor_advises_to_rebind
  must on a etcd secret rebind
  start_writing; update_secure_boot; reboot_all
}

doctor_advises_to_rebind() { { as_root a doctor || true; } | grep 'etcd secret rebind'; }

finish() {
  local name
  set +e
  for name in "${!init_pids[@]}"; do on "$name" journalctl -u etcd --output=short-iso >"$name.journal"; done
  destroy "${!init_pids[@]}"
  jobs -p | xargs -r kill
  wait
}

rm -rf "$work/reboots-$trial"; mkdir "$work/reboots-$trial"; cd "$work/reboots-$trial"
export HOME=$PWD
trap finish EXIT
echo +0d >faketimerc
openssl rand -hex 32 >encryption.key
mkdir archive; mounts+=("--bind=$PWD/archive:/srv/archive")
make_bridge
case $trial in
  tpm | vault) try_cluster ;;
  rebind) try_rebind ;;
  *) fail "$trial is not a trial" ;;
esac
echo "$(wc -l <expected) writes acknowledged, none lost"
