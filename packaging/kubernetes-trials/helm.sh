# shellcheck shell=bash
# Trials of Helm's own operations.

# Requests of service accounts, which only the members have.
count_api_requests() {
  kubectl get --raw /metrics | awk '/^apiserver_flowcontrol_dispatched_requests_total.*"service-accounts"/ { print $2 }'
}

try_install() {
  local requests
  begin_release
  helm test etcd --logs --timeout 2m >test.log
  grep -qx OK test.log || fail "helm test shows no log"
  await is_healthy
  if upgrade_to --set tls.mode=secrets 2>mode.log || ! grep -q 'keep tls.mode' mode.log; then fail "tls.mode could be changed"; fi
  # The namespace's restricted profile only warns of a job whose pods it would reject.
  kubectl create --dry-run=server --warnings-as-errors --filename "${manifests:?}/backup.yaml" >/dev/null
  requests=$(count_api_requests)
  sleep 40
  requests=$(($(count_api_requests) - ${requests:?}))
  say "  idle pods have sent $requests requests to the API server in 40 s"
  [ "$requests" -le 20 ] || fail "idle pods send too many requests"
}

# Without EARLIER, only the usual values change. None of them may touch a field that Kubernetes keeps fixed.
upgrade_release() {
  helm upgrade etcd "${chart:?}" --reuse-values --set commonLabels.team=shop,commonAnnotations.owner=shop,service.type=NodePort >/dev/null
  patience=400 await has_voters 3
}

try_helm_3() {
  PATH=${peers:?}/helm-3/bin:$PATH
  chart=$(ls "${EARLIER:-${packages:?}}"/etcd-*.tgz) begin_release
  under_writes upgrade_release
  under_writes upgrade_to --force
  helm test etcd --logs --timeout 2m >/dev/null
}

try_longest_names() {
  local namespace members
  namespace=$(printf 'n%.0s' {1..63}) members=$(printf 'e%.0s' {1..52})
  kubectl config set-context --current --namespace "$namespace" >/dev/null
  install_release --create-namespace --set "fullnameOverride=$members,plainHttp=true"
  await has_voters 3
  await is_healthy
  helm test etcd --timeout 2m >/dev/null
}

# The client keeps the files that it has.
replace_objects() {
  upgrade_to --force-replace --server-side=false
  await kubectl wait secret/etcd-client-shop --for 'jsonpath={.data.tls\.key}' --timeout 1s
  await has_voters 3
}

try_replace() { begin_release; under_writes replace_objects; }

enlarge_volumes() {
  kubectl delete statefulset etcd --cascade=orphan >/dev/null
  upgrade_to --set storage.size=20Gi
  await has_voters 3
  lose 1
  await has_voters 3
  kubectl get persistentvolumeclaim data-etcd-1 --output 'jsonpath={.spec.resources}' | grep -q 20Gi || fail "the claim has the old size"
}

try_enlarge() { begin_release; under_writes enlarge_volumes; }

try_reinstall() {
  begin_protected_release
  helm get values etcd --output yaml >values.yaml
  helm uninstall etcd >/dev/null
  await has_no_pods
  helm install etcd "${chart:?}" --values values.yaml >/dev/null
  await has_voters 3
  await fetch_client_files
}
