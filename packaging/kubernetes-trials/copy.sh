# shellcheck shell=bash
# The trial in which a backup tool copies the namespace of a running release.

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

try_copy() { begin_protected_release; under_writes run_drill; kubectl delete namespace drill >/dev/null; }
