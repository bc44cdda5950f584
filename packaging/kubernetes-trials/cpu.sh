# shellcheck shell=bash
# The trial of docs/operate/slow-members.md for pods with a tight CPU limit.

# metric_of POD NAME
metric_of() { kubectl get --raw "/api/v1/namespaces/etcd/pods/$1:2381/proxy/metrics" | sed -n "s/^$2 //p"; }
leads() { [ "$(metric_of "$1" etcd_server_is_leader)" = 1 ]; }
follows() { [ "$(metric_of "$1" etcd_server_is_leader)" = 0 ]; }
count_leaders() { metric_of etcd-0 etcd_server_leader_changes_seen_total; }

# limit_cpu POD MILLICORES: what the kubelet sets for such a limit. This node has no control groups for pods, which a resize needs.
limit_cpu() {
  local container
  container=$(kubectl get pod "$1" --output 'jsonpath={.status.containerStatuses[0].containerID}')
  runc --root /run/containerd/runc/k8s.io update --cpu-period 100000 --cpu-quota $(($2 * 100)) "${container#*://}"
}

keep_load() { while true; do shop check perf --prefix "/shop/perf/$SECONDS/" || true; done; }

# names_cpu POD SLOW-POD: a throttled pod can take longer than the default 5 s to send its metrics.
names_cpu() {
  { kubectl exec "$1" -- etcdctl doctor --command-timeout 20s 2>/dev/null || true; } | tee -a doctor.log | grep "$2.*short of CPU"
}

try_cpu_limit() {
  local pod leader follower before began is_named=true
  begin_release
  serve load keep_load
  for pod in etcd-{0,1,2}; do if leads "$pod"; then leader=$pod; else follower=$pod; fi; done
  began=$SECONDS
  limit_cpu "$leader" 50
  patience=60 await follows "$leader"
  say "  the limited leader has handed over after $((SECONDS - began)) s"
  kubectl logs "$leader" | grep 'transferring leadership.*CPU limit' >&2 || fail "the leader's log does not name its CPU limit"
  patience=60 await names_cpu "$follower" "$leader" || is_named=false
  cat await.log >&2

  for pod in etcd-{0,1,2}; do limit_cpu "$pod" 50; done
  before=$(count_leaders)
  sleep 60
  [ "$(count_leaders)" = "$before" ] || fail "equally limited pods have changed their leader"
  $is_named || fail "doctor does not name the CPU of the limited pod"
}
