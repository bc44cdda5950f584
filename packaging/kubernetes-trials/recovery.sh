# shellcheck shell=bash
# Trials in which most volumes or all of them are lost.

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
  begin_protected_release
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

# The client keeps the files that it has.
try_restore() {
  begin_protected_release
  await is_archived
  kubectl exec etcd-0 -- etcdutl archive export "${archive:?}" /tmp/trial.db >/dev/null
  kubectl delete namespace etcd >/dev/null
  create_namespace
  install_release "${protection[@]:?}"
  await pod_says etcd-0 'its archive is not empty'
  kubectl delete namespace etcd >/dev/null
  create_namespace
  install_release "${protection[@]}" --set "restore.from=$archive"
  await has_voters 3
}
