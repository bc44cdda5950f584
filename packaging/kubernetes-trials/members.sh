# shellcheck shell=bash
# Trials in which pods and volumes come and go.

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
  upgrade_to "${protection[@]:?}"
  sleep 3
  upgrade_to --set replicas=5
  patience=400 await has_voters 5
  upgrade_to --set replicas=3
  await has_voters 3
}

delete_some_pods() { for _ in $(seq "$DELETIONS"); do kubectl delete pod "etcd-$((RANDOM % 3))" >/dev/null; await has_voters 3; done; }

lose_some_volumes() { local loss; for loss in $(seq "$LOSSES"); do lose $(((loss - 1) % 3)); await has_voters 3; done; }

try_scale() { begin_release; under_writes scale_up_and_down; }
try_upgrade() { start_bucket; begin_release; under_writes roll; }
try_delete_pods() { begin_protected_release; under_writes delete_some_pods; }
try_lose_volumes() { begin_protected_release; under_writes lose_some_volumes; }
try_delete_all() { begin_protected_release; kubectl delete pods --selector app=etcd >/dev/null; await has_voters 3; }


# Kubernetes deletes etcd-0 and creates etcd-3, which exits with the command that undoes the change.
try_ordinals() {
  begin_release
  kubectl patch statefulset etcd --patch '{"spec": {"ordinals": {"start": 1}}}' >/dev/null
  await pod_says etcd-3 'has ordinals.start=1'
  kubectl patch statefulset etcd --patch '{"spec":{"ordinals":null}}' >/dev/null
  await has_voters 3
}
