#!/usr/bin/env bash
# try-kubernetes.sh [PACKAGES [TRIAL …]]: the chart and the image on a real Kubernetes node, as docs/kubernetes.md uses them. Needs root, and
# what `./dev test --long Packaging` installs. The trials, which share one release (all by default):
#   scale upgrade copy replace delete_pods lose_volumes delete_all enlarge reinstall recover restore own_secrets bitnami kubeadm
# DELETIONS=50 LOSSES=5 DRAIN_SECONDS=10
# With EARLIER=PACKAGES, the release is installed from those packages, and upgraded under writes before the trials.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") peers=$PWD/.peers manifests=$PWD/packaging/kubernetes trials=("${@:2}")
[ ${#trials[@]} -gt 0 ] ||
  trials=(scale upgrade copy replace delete_pods lose_volumes delete_all enlarge reinstall recover restore own_secrets bitnami kubeadm)
source packaging/kubernetes-node.sh
source packaging/try-bitnami.sh

if [ -z "${TRIAL_FOLDER:-}" ]; then
  work=$(mktemp -d) status=0
  chmod 755 "$work"
  env -i TRIAL_FOLDER="$work" PATH=/usr/sbin:/usr/bin:/sbin:/bin DELETIONS="${DELETIONS:-50}" LOSSES="${LOSSES:-5}" \
    EARLIER="${EARLIER:+$(realpath "$EARLIER")}" \
    DRAIN_SECONDS="${DRAIN_SECONDS:-10}" unshare --net --mount --uts --ipc --pid --kill-child --mount-proc "$PWD/packaging/try-kubernetes.sh" \
    "$packages" "${trials[@]}" || status=$?
  # Control groups outlive the namespaces.
  while read -r container; do rmdir /sys/fs/cgroup/{,*/}k8s.io/"$container" 2>/dev/null || true; done <"$work/container-ids"
  if [ $status = 0 ]; then rm -rf "$work"; else say "the logs are in $work"; fi
  exit $status
fi

chart=$(ls "$packages"/etcd-*.tgz) archive=s3://backups/etcd
protection=(--set "archive.url=$archive,archive.secret=bucket,encryption.secret=key,audit.enabled=true")

fail() { say "FAILED: $*"; exit 1; }
as_root() { kubectl exec etcd-0 -- etcdctl "$@"; }
upgrade_to() { helm upgrade etcd "$chart" --reuse-values "$@" >/dev/null; }

keep_logs() {
  local pod
  ctr --namespace k8s.io containers list --quiet >container-ids 2>/dev/null || true
  kubectl describe pods >pods.log 2>&1 || true
  for pod in /var/log/pods/*; do cp -r "$pod" "pod-${pod##*/}" 2>/dev/null || true; done
}

# Each pod runs the newest template and is ready, and the cluster has these voters and no other member.
has_voters() {
  kubectl rollout status statefulset/etcd --timeout 1s &&
    [ "$(kubectl get pods --selector app=etcd --no-headers | tee /dev/stderr | grep -c ' 1/1 *Running')" = "$1" ] &&
    [ "$(kubectl get pods --selector app=etcd --no-headers | wc -l)" = "$1" ] &&
    [ "$(as_root member list | tee /dev/stderr | sed 's/.*, started, .*, false$/voter/' | uniq -c | xargs)" = "$1 voter" ]
}

create_namespace() {
  kubectl create namespace etcd
  kubectl label namespace etcd pod-security.kubernetes.io/enforce=restricted
  kubectl create secret generic key --from-literal "key=$key"
  kubectl create secret generic bucket --from-literal "AWS_ENDPOINT_URL=http://$node:9000" --from-literal AWS_ACCESS_KEY_ID=backup \
    --from-literal AWS_SECRET_ACCESS_KEY=backup-secret --from-literal AWS_EC2_METADATA_DISABLED=true
} >/dev/null

install_release() {
  helm install etcd "$chart" --set "drainSeconds=$DRAIN_SECONDS,resources.limits.memory=384Mi,resources.requests.memory=384Mi" \
    --set 'clients.shop.prefixes={/shop/}' "$@" >/dev/null
}

fetch_client_files() {
  local file
  for file in ca.crt tls.crt tls.key; do
    kubectl get secret etcd-client-shop --output "jsonpath={.data.${file/./\\.}}" | base64 -d >"shop-$file" && [ -s "shop-$file" ] || return 1
  done
}

# Go's etcdctl, through the Service.
shop() {
  /usr/bin/etcdctl --endpoints https://etcd.etcd.svc.cluster.local:2379 --cacert shop-ca.crt --cert shop-tls.crt --key shop-tls.key \
    --dial-timeout 10s --command-timeout 10s "$@"
}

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
  if [ -s failed ]; then tail -n 5 failed failures.log >&2; failed_requests=1; fi
}

# `check perf` writes for a minute over 50 connections that it keeps. Only its errors count, not its verdict on the speed.
scale_up_and_down() {
  local load
  upgrade_to --set replicas=5
  await has_voters 5
  shop check perf --prefix /shop/perf/ >perf.log 2>&1 & load=$!
  sleep 10
  upgrade_to --set replicas=3
  await has_voters 3
  wait $load || true
  grep -q Throughput perf.log || fail "check perf has not run to its end"
  grep -a 'FAIL: ERROR' perf.log >>failed || true
}

# It switches on every feature, and changes the replicas while the pods are being replaced.
roll() {
  upgrade_to "${protection[@]}"
  sleep 3
  upgrade_to --set replicas=5
  patience=400 await has_voters 5
  upgrade_to --set replicas=3
  await has_voters 3
}

upgrade_release() { helm upgrade etcd "$chart" --reset-then-reuse-values >/dev/null; patience=400 await has_voters 3; }
delete_some_pods() { for _ in $(seq "$DELETIONS"); do kubectl delete pod "etcd-$((RANDOM % 3))" >/dev/null; await has_voters 3; done; }

# lose ORDINAL…
lose() {
  kubectl delete persistentvolumeclaim --wait=false "${@/#/data-etcd-}"
  kubectl delete pod "${@/#/etcd-}"
} >/dev/null

lose_some_volumes() { local loss; for loss in $(seq "$LOSSES"); do lose $(((loss - 1) % 3)); await has_voters 3; done; }

# pod_says POD TEXT: in its status or its events.
pod_says() { kubectl describe pod "$1" | grep -F "$2"; }
has_no_pods() { [ -z "$(kubectl get pods --selector app=etcd --output name)" ]; }
# The node shares its cores with the control plane, so a warning about the speed of the machine does not count.
is_healthy() {
  as_root doctor >doctor.log || { grep 'short of CPU' doctor.log && ! grep -E '^(warning|error)' doctor.log | grep -v 'short of CPU'; }
}
is_archived() { as_root archive status && as_root encryption status; }

try_scale() { under_writes scale_up_and_down; }
try_upgrade() { under_writes roll; }
try_delete_pods() { under_writes delete_some_pods; }
try_lose_volumes() { under_writes lose_some_volumes; }
try_delete_all() { kubectl delete pods --selector app=etcd >/dev/null; await has_voters 3; }

# The client keeps the files that it has.
replace_objects() {
  upgrade_to --force-replace --server-side=false
  await kubectl wait secret/etcd-client-shop --for 'jsonpath={.data.tls\.key}' --timeout 1s
  await has_voters 3
}

try_replace() { under_writes replace_objects; }

enlarge_volumes() {
  kubectl delete statefulset etcd --cascade=orphan >/dev/null
  upgrade_to --set storage.size=20Gi
  await has_voters 3
  lose 1
  await has_voters 3
  kubectl get persistentvolumeclaim data-etcd-1 --output 'jsonpath={.spec.resources}' | grep -q 20Gi || fail "the new claim has the old size"
}

try_enlarge() { under_writes enlarge_volumes; }

try_reinstall() {
  helm get values etcd --output yaml >values.yaml
  helm uninstall etcd >/dev/null
  await has_no_pods
  helm install etcd "$chart" --values values.yaml >/dev/null
  await has_voters 3
  await fetch_client_files
}

# run_recovery POD
run_recovery() {
  upgrade_to --set "recover=$1"
  await kubectl wait "job/$1-recover" --for condition=Complete --timeout 1s
}

# recover_from POD
recover_from() {
  run_recovery "$1"
  kubectl logs "job/$1-recover" | tail -n 1 | sh >/dev/null
}

try_recover() {
  lose 0 1
  await pod_says etcd-0 'no quorum'
  upgrade_to --set recover=etcd-0 # A mistake, which the next command corrects.
  recover_from etcd-2
  upgrade_to --set recover=
  await has_voters 3

  # The operator backs out, and leaves the Secret as it is.
  run_recovery etcd-1
  upgrade_to --set recover=
  await has_voters 3
  if grep -rq 'has been removed from the cluster' /var/log/pods/etcd_etcd-[02]_*; then fail "the recovered pod has stopped a member"; fi

  # The old cluster has a quorum of volumes, and starts first: another pod has the survivor's name.
  recover_from etcd-2
  await has_no_pods
  kubectl create --filename - >/dev/null <<END
{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd-2"}, "spec": {"schedulerName": "none",
 "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}}, "containers": [{"name": "none", "image": "none",
 "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}]}}
END
  upgrade_to --set recover=
  await pod_says etcd-0 'names cluster'
  kubectl delete pod etcd-2 >/dev/null
  await has_voters 3

  # Only the volumes of members that were scaled away are left.
  upgrade_to --set replicas=1
  await has_voters 1
  lose 0
  # They may have left before the cluster began its timeline, and the job would then ask which data to take.
  upgrade_to --set 'replicas=3,recoverFlags={--ignore-archive}'
  recover_from etcd-1
  upgrade_to --set recover=
  await has_voters 3
  lose 1
  await has_voters 3
  lose 2
  await has_voters 3
}

# volume_of NAMESPACE ORDINAL
volume_of() { kubectl --namespace "$1" get persistentvolumeclaim "data-etcd-$2" --output 'jsonpath={.spec.volumeName}' | sed 's|-|s/|'; }

# copy_objects KINDS: as Velero does, it changes nothing but the namespace.
copy_objects() {
  kubectl get "$1" --output json | jq '.items |= map(select(.metadata.name | test("^(etcd|key|bucket)")) | .metadata |= {name, labels}
    | (.subjects[]?.namespace = "drill") | if .spec.clusterIP == "None" then . else del(.spec.clusterIP, .spec.clusterIPs) end)' |
    kubectl --namespace drill create --filename -
}

# Copies the objects, and the volumes of the running pods.
copy_namespace() {
  local ordinal
  kubectl create namespace drill
  copy_objects secrets,configmaps,serviceaccounts,roles,rolebindings,services
  for ordinal in 0 1 2; do
    kubectl get persistentvolumeclaim "data-etcd-$ordinal" --output json | jq '.metadata |= {name} | del(.spec.volumeName)' |
      kubectl --namespace drill create --filename -
    await kubectl --namespace drill wait "persistentvolumeclaim/data-etcd-$ordinal" --for 'jsonpath={.status.phase}=Bound' --timeout 1s
    await cp -a "$(volume_of etcd $ordinal)/." "$(volume_of drill $ordinal)"
    # The log must be at least as new as the database.
    await cp -a "$(volume_of etcd $ordinal)/data/member/wal" "$(volume_of drill $ordinal)/data/member/"
  done
  copy_objects statefulsets
} >/dev/null

in_drill() { KUBECONFIG=$PWD/drill-kubeconfig "$@"; }
cluster_id() { as_root endpoint status --write-out fields | grep -m 1 ClusterID; }

run_drill() {
  sed 's/"namespace": "etcd"/"namespace": "drill"/' kubeconfig >drill-kubeconfig
  cp acknowledged acknowledged-before-copy
  copy_namespace
  await in_drill pod_says etcd-2 'this data is a copy'
  # The copy gets the original's addresses, as under other charts, and an original pod restarts.
  in_drill kubectl get statefulset etcd --output yaml | sed 's/[$](OWN_NAMESPACE)/etcd/g' | kubectl replace --filename - >/dev/null
  in_drill kubectl delete pods --selector app=etcd >/dev/null
  kubectl delete pod etcd-2 >/dev/null
  await in_drill pod_says etcd-2 'this pod is a copy'
  sed -n '1s/.*delete its pods: //p' await.log | sh >/dev/null
  in_drill kubectl set env statefulset/etcd ETCD_STATEFULSET_SEPARATE_COPY=true >/dev/null
  in_drill kubectl delete pods --selector app=etcd >/dev/null
  await in_drill has_voters 3
  [ "$(in_drill cluster_id)" != "$(cluster_id)" ] || fail "the copy has the original's cluster id"
  in_drill as_root get /shop/ --prefix --keys-only >copied-keys
  if grep -qvxFf copied-keys acknowledged-before-copy; then fail "the copy lacks writes from before it was taken"; fi
  in_drill as_root put /shop/drill x >/dev/null
  [ -z "$(as_root get /shop/drill)" ] || fail "a write to the copy has reached the original"
  await has_voters 3
  if grep -rq 'the member stops' /var/log/pods/etcd_etcd-?_*; then fail "a member of the original has stopped"; fi
}

try_copy() { under_writes run_drill; kubectl delete namespace drill >/dev/null; }

# The client keeps the files that it has.
try_restore() {
  upgrade_to "${protection[@]}"
  patience=400 await has_voters 3
  await is_archived
  kubectl exec etcd-0 -- etcdutl archive export "$archive" /tmp/trial.db >/dev/null
  kubectl delete namespace etcd >/dev/null
  create_namespace
  install_release "${protection[@]}"
  await pod_says etcd-0 'its archive is not empty'
  kubectl delete namespace etcd >/dev/null
  create_namespace
  install_release "${protection[@]}" --set "restore.from=$archive"
  await has_voters 3
}

# own_secret SUFFIX SUBJECT [HOSTS]
own_secret() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -CA ca.crt -CAkey ca.key -keyout own.key -out own.crt -subj "$2" \
    -addext basicConstraints=CA:FALSE ${3:+-addext "subjectAltName=$3"} 2>/dev/null
  kubectl create secret generic "etcd-$1" --from-file ca.crt --from-file tls.crt=own.crt --from-file tls.key=own.key >/dev/null
}

try_own_secrets() {
  kubectl delete namespace etcd >/dev/null
  create_namespace
  own_secret server /O=etcd 'DNS:*.etcd-peers.etcd.svc,DNS:etcd.etcd.svc,DNS:etcd.etcd.svc.cluster.local'
  own_secret peer /O=etcd 'DNS:*.etcd-peers.etcd.svc'
  own_secret root /CN=root
  own_secret client-shop /CN=shop
  install_release --set tls.mode=secrets
  await has_voters 3
  await fetch_client_files
  echo /shop/first >acknowledged
  await shop put /shop/first x
  if shop put /other x 2>/dev/null; then fail "the client may write beyond its prefix"; fi
  lose 0
  await has_voters 3
}

# kubeadm's own static pod, with nothing but the image's name.
try_kubeadm() {
  local tag
  tag=$(ctr --namespace k8s.io images list --quiet | sed -n 's|^localhost/etcd:\(v.*\)|\1|p')
  cat >kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: $node}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
certificatesDir: $PWD/pki
etcd: {local: {imageRepository: localhost, imageTag: $tag, dataDir: $PWD/kubeadm-data}}
END
  for phase in etcd-ca etcd-server etcd-peer; do kubeadm init phase certs $phase --config kubeadm.yaml >>kubeadm.log; done
  KUBEADM_INIT_DRYRUN_DIR=$PWD/dry-run kubeadm init phase etcd local --config kubeadm.yaml --dry-run >>kubeadm.log
  find dry-run -name etcd.yaml -exec cp {} manifests/ \;
  await kubectl --namespace kube-system wait pod/etcd-node --for condition=Ready --timeout 1s
}

cd "$TRIAL_FOLDER"
touch container-ids acknowledged
trap keep_logs EXIT
start_node
for image in {"$packages","${EARLIER:-$packages}"}/*-"$architecture".oci.tar; do ctr --namespace k8s.io images import "$image" >/dev/null; done
mkdir -p minio/backups
serve minio env MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD=backup-secret MINIO_UPDATE=off MINIO_BROWSER=off \
  "$peers/minio-server/bin/minio" server minio --address "$node:9000"
key=$(openssl rand -hex 32) failed_requests=0 began=$SECONDS

say install
create_namespace
chart=$(ls "${EARLIER:-$packages}"/etcd-*.tgz) install_release
await has_voters 3
helm test etcd --timeout 2m >/dev/null
await fetch_client_files
await shop put /shop/first x
echo /shop/first >acknowledged
if [ -n "$EARLIER" ]; then under_writes upgrade_release; check_writes; fi
await is_healthy
if upgrade_to --set tls.mode=secrets 2>mode.log || ! grep -q 'keep tls.mode' mode.log; then fail "a change of tls.mode is not rejected"; fi
# The namespace's restricted profile only warns of a job whose pods it would reject.
kubectl create --dry-run=server --warnings-as-errors --filename "$manifests/backup.yaml" >/dev/null
say "  ok after $((SECONDS - began)) s"

for trial in "${trials[@]}"; do
  say "$trial"
  began=$SECONDS
  "try_$trial"
  check_writes
  say "  ok after $((SECONDS - began)) s"
done
[ $failed_requests = 0 ] || fail "requests have failed"
