# shellcheck shell=bash
# What the chart's trials share: the release, a client that writes to it, and the checks of both.

chart=$(ls "${packages:?}"/etcd-*.tgz) archive=s3://backups/etcd encryption_key=$(openssl rand -hex 32)
# The StatefulSet that as_root and has_voters look at.
members=etcd
protection=(--set "archive.url=$archive,archive.secret=bucket,encryption.secret=key,audit.enabled=true" --set encryption.sealKeys=true)

fail() { say "FAILED: $*"; exit 1; }
as_root() { kubectl exec "$members-0" -- etcdctl "$@"; }
upgrade_to() { helm upgrade etcd "$chart" --reuse-values "$@" >/dev/null; }

# Each pod runs the newest template and is ready, and the cluster has these voters and no other member.
has_voters() {
  kubectl rollout status "statefulset/$members" --timeout 1s &&
    [ "$(kubectl get pods --selector "app=$members" --no-headers | tee /dev/stderr | grep -c ' 1/1 *Running')" = "$1" ] &&
    [ "$(kubectl get pods --selector "app=$members" --no-headers | wc -l)" = "$1" ] &&
    [ "$(as_root member list | tee /dev/stderr | sed 's/.*, started, .*, false$/voter/' | uniq -c | xargs)" = "$1 voter" ]
}

create_namespace() {
  kubectl create namespace etcd
  kubectl label namespace etcd pod-security.kubernetes.io/enforce=restricted
  kubectl create secret generic key --from-literal "key=$encryption_key"
  kubectl create secret generic bucket --from-literal "AWS_ENDPOINT_URL=http://${node:?}:9000" --from-literal AWS_ACCESS_KEY_ID=backup \
    --from-literal AWS_SECRET_ACCESS_KEY=backup-secret --from-literal AWS_EC2_METADATA_DISABLED=true
} >/dev/null

install_release() {
  helm install etcd "$chart" --set "drainSeconds=$DRAIN_SECONDS,resources.limits.memory=384Mi,resources.requests.memory=384Mi" \
    --set 'clients.shop.prefixes={/shop/}' "$@" >/dev/null
}

fetch_client_files() {
  local file
  for file in ca.crt tls.crt tls.key; do
    kubectl get secret etcd-client-shop --output "jsonpath={.data.${file/./\\.}}" | base64 -d >"shop-$file"
    [ -s "shop-$file" ] || return 1
  done
}

# Its default timeouts are too short for a login on a busy node.
go_etcdctl() { /usr/bin/etcdctl --dial-timeout 10s --command-timeout 10s "$@"; }
shop() { go_etcdctl --endpoints https://etcd.etcd.svc.cluster.local:2379 --cacert shop-ca.crt --cert shop-tls.crt --key shop-tls.key "$@"; }

write() {
  local key
  while [ -e writing ]; do
    key=/shop/$(date +%s%N)
    if shop put "$key" x >/dev/null 2>>failures.log; then echo "$key" >>acknowledged; else echo "$(date +%T) $key" >>failed; fi
    sleep 0.1
  done
}

check_writes() {
  await shop get /shop/ --prefix --keys-only
  if grep -qvxFf await.log acknowledged; then fail "acknowledged writes are lost: $(grep -cvxFf await.log acknowledged)"; fi
}

# under_writes COMMAND…: no request may fail meanwhile.
under_writes() {
  local before writer
  before=$(wc -l <acknowledged)
  : >failed; touch writing
  write & writer=$!
  "$@"
  rm writing; wait $writer
  say "  $(($(wc -l <acknowledged) - before)) writes acknowledged, $(wc -l <failed) failed"
  if [ -s failed ]; then tail -n 5 failed failures.log >&2; fail "requests have failed"; fi
}

# lose ORDINAL…
lose() {
  kubectl delete persistentvolumeclaim --wait=false "${@/#/data-etcd-}"
  kubectl delete pod "${@/#/etcd-}"
} >/dev/null

# pod_says POD TEXT: in its status or its events.
pod_says() { kubectl describe pod "$1" | grep -F "$2"; }
has_no_pods() { [ -z "$(kubectl get pods --selector app=etcd --output name)" ]; }
# The node shares its cores with the control plane, so a warning about the speed of the machine does not count.
is_healthy() {
  as_root doctor >doctor.log || { grep 'short of CPU' doctor.log && ! grep -E '^(warning|error)' doctor.log | grep -v 'short of CPU'; }
}
is_archived() { as_root archive status && as_root encryption status; }

# begin_release [HELM-FLAG…]: three members, and a client that has written once.
begin_release() {
  install_release "$@"
  await has_voters 3
  await fetch_client_files
  await shop put /shop/first x
  echo /shop/first >acknowledged
}

start_bucket() {
  mkdir -p minio/backups
  serve minio env MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=backup-secret MINIO_UPDATE=off MINIO_BROWSER=off \
    "${peers:?}/minio-server/bin/minio" server minio --address "$node:9000"
}

begin_protected_release() { start_bucket; begin_release "${protection[@]}"; }
