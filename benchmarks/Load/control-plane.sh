# Sourced by `quiet`: a Kubernetes control plane without nodes, on the cluster that cluster.sh has started with mutual TLS.
# shellcheck shell=bash

kubernetes=${KUBERNETES:-.peers/kubernetes-server/bin}

# serve PROGRAM [flag …]: starts it. It ends with the members.
serve() {
  "$kubernetes/$1" "${@:2}" >"${work:?}/log-$1" 2>&1 &
  pids+=($!)
}

# start_control_plane ENDPOINT,…: returns when the controller manager and the scheduler hold their leases.
start_control_plane() {
  local port token name deadline=$((SECONDS + 300))
  [ -x "$kubernetes/kube-apiserver" ] || fail "$kubernetes/kube-apiserver is missing; ./dev bench installs it, or set KUBERNETES"
  port=$(free_port) token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$work/tokens.csv"
  cat >"$work/kubeconfig" <<END
clusters: [{name: bench, cluster: {server: "https://127.0.0.1:$port", certificate-authority: $ETCDCTL_CACERT}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: bench, context: {cluster: bench, user: admin}}]
current-context: bench
END
  # The advertised address is only stored, and must not be a loopback address.
  serve kube-apiserver --etcd-servers "https://${1//,/,https://}" --etcd-cafile "$ETCDCTL_CACERT" --etcd-certfile "$ETCDCTL_CERT" \
    --etcd-keyfile "$ETCDCTL_KEY" --bind-address 127.0.0.1 --secure-port "$port" --advertise-address 192.0.2.1 \
    --tls-cert-file "$ETCDCTL_CERT" --tls-private-key-file "$ETCDCTL_KEY" --token-auth-file "$work/tokens.csv" --authorization-mode RBAC \
    --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer https://kubernetes.invalid \
    --service-account-key-file "$ETCDCTL_KEY" --service-account-signing-key-file "$ETCDCTL_KEY"
  await_api /readyz
  serve kube-controller-manager --kubeconfig "$work/kubeconfig" --secure-port 0 --flex-volume-plugin-dir "$work/flex"
  serve kube-scheduler --kubeconfig "$work/kubeconfig" --secure-port 0
  for name in kube-controller-manager kube-scheduler; do
    await_api "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/$name"
  done
}

# await_api PATH: for start_control_plane.
await_api() {
  until curl -fs --cacert "$ETCDCTL_CACERT" -H "Authorization: Bearer $token" "https://127.0.0.1:$port$1" >/dev/null; do
    [ $SECONDS -lt "$deadline" ] || fail "the API server does not serve $1"
    sleep 1
  done
}
