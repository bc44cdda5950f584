#!/usr/bin/env bash
# try-worst-night.sh [PACKAGES]: three machines from the .deb under a real systemd, with MinIO, Vault, a kube-apiserver and Patroni. After a
# drill and an outage it destroys all three, and measures the time until the same clients work again. It needs what try-packages.sh needs,
# `./dev setup` and kubectl. Everything runs in a network namespace of its own.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") peers=$PWD/.peers release=bookworm
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release
outage_seconds=${OUTAGE_SECONDS:-300}
source packaging/debian-site.sh
source packaging/managed-site.sh
key=vault:transit/etcd
variables+=("VAULT_ADDR=https://$host:8200" VAULT_TOKEN=trial VAULT_CACERT=/etc/ssl/vault-ca.pem)

say() { printf '%s\n' "$*" >&2; }
source packaging/debian-machine.sh
make_base
if [ -z "${IN_OWN_NETWORK:-}" ]; then exec env -i IN_OWN_NETWORK=1 PATH="$PATH" TMPDIR="${TMPDIR:-/tmp}" OUTAGE_SECONDS="$outage_seconds" \
  unshare --net packaging/try-worst-night.sh "$packages"; fi

kube() { kubectl --server https://127.0.0.1:6443 --certificate-authority apiserver/apiserver.crt --token trial --request-timeout 5s "$@"; }
patroni_leads() { curl -sf http://127.0.0.1:8008/primary; }

prepare() { boot "$1"; install -m 644 vault-ca.pem "$1/etc/ssl/"; }

start_vault() {
  serve vault env CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true "$peers/vault/bin/vault" server -dev-tls -dev-tls-cert-dir=. \
    -dev-listen-address=$host:8200 -dev-root-token-id=trial -dev-no-store-token
  local vault=(curl -sSf --cacert vault-ca.pem -H 'X-Vault-Token: trial')
  await "${vault[@]}" -d '{"type": "transit"}' https://$host:8200/v1/sys/mounts/transit
  await "${vault[@]}" -d '{}' https://$host:8200/v1/transit/keys/etcd
}

start_clients() {
  as_root a client add kube --kubernetes --out /root/kube >&2
  as_root a client add patroni --prefix /service/ --out /root/patroni >&2
  cp -r a/root/kube a/root/patroni .
  openssl genrsa -out accounts.key 2048
  echo trial,admin,1,system:masters >tokens.csv
  serve apiserver "$peers/kubernetes-server/bin/kube-apiserver" --etcd-servers=https://$net.{1,2,3}:2379 \
    --etcd-cafile=kube/ca.pem --etcd-certfile=kube/client.pem --etcd-keyfile=kube/client-key.pem --advertise-address=$host \
    --bind-address=127.0.0.1 --cert-dir=apiserver --token-auth-file=tokens.csv --service-cluster-ip-range=10.96.0.0/24 \
    --service-account-{,signing-}key-file=accounts.key --service-account-issuer=https://kubernetes.invalid
  cat >patroni/settings.yml <<END
scope: trial
name: one
restapi: {listen: '127.0.0.1:8008', connect_address: '$host:8008'}
etcd3: {hosts: '$net.1:2379,$net.2:2379,$net.3:2379', protocol: https, cacert: ca.pem, cert: client.pem, key: client-key.pem}
bootstrap: {dcs: {loop_wait: 2}}
postgresql: {listen: '127.0.0.1:5432', data_dir: $PWD/patroni/data, bin_dir: $(echo /usr/lib/postgresql/*/bin), pgpass: pgpass,
  parameters: {unix_socket_directories: .}, authentication: {superuser: {username: postgres}, replication: {username: replica}}}
END
  chown -R postgres patroni
  serve patroni env -C patroni setpriv --reuid=postgres --regid=postgres --init-groups patroni settings.yml
  await kube create configmap first
  await patroni_leads
}

rm -rf "$work/night"; mkdir "$work/night"; cd "$work/night"
export HOME=$PWD
trap finish EXIT
make_bridge
start_bucket
start_vault
for name in a b c spare; do prepare $name; done
set_up a init --archive-url $archive --encryption-key $key
grow a b c
start_clients
await as_root a doctor

say "A drill, beside a production that is then stopped for $outage_seconds s"
set_up spare init --from $archive --encryption-key $key --copy
as_root spare del --prefix /registry/ >&2
kube create configmap before-the-outage >&2
for name in a b c; do on $name systemctl stop etcd; done
sleep "$outage_seconds"
on a etcdutl archive export $archive /root/last.db | grep 'timeline 1' >&2
for name in a b c; do on $name systemctl start --no-block etcd; done
await kube create configmap last
await patroni_leads
await as_root a archive status
sleep 3 # The archive has a write after about a second.

say "All three machines are lost"
destroy a b c
for name in a b c; do prepare $name; done
began=$SECONDS
set_up a init --from $archive --encryption-key $key
echo "etcd serves after $((SECONDS - began)) s"
await kube create configmap morning
await kube get configmap first before-the-outage last
echo "kubectl works after $((SECONDS - began)) s"
await patroni_leads
echo "Patroni leads after $((SECONDS - began)) s"
grow a b c
echo "three members vote after $((SECONDS - began)) s"
await as_root a doctor
echo "doctor finds nothing after $((SECONDS - began)) s"
