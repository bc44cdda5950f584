# shellcheck shell=bash
# A Kubernetes cluster of one node, for try-kubernetes.sh: the real control plane, kubelet, kube-proxy and containerd. dnsmasq stands in for
# CoreDNS, and volumes are made beforehand. It needs namespaces of its own, whose end is its end, and no route leads out of them.
# The caller sets $peers, and works in an empty folder.

node=10.244.0.1 volumes=60 architecture=$(uname -m | sed 's/x86_64/amd64/;s/aarch64/arm64/')

say() { printf '%s\n' "$(date +%T) $*" >&2; }
serve() { "${@:2}" >"$1.log" 2>&1 & }

await() {
  local limit=$((SECONDS + ${patience:-180}))
  until "$@" >await.log 2>&1; do
    if [ $SECONDS -gt $limit ]; then say "in vain: $*"; cat await.log >&2; return 1; fi
    sleep 1
  done
}

isolate() {
  local setting folder
  hostname node
  for folder in /run /var/lib /var/log; do mount -t tmpfs tmpfs $folder; done
  mount --make-rshared /
  # The kubelet would set these for the whole machine, unless it reads that they are set.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 kernel/keys/root_maxkeys=1000000 \
    kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"/run/${setting//\//-}"
    mount --bind "/run/${setting//\//-}" "/proc/sys/${setting%=*}"
  done
  printf 'nameserver %s\nsearch cluster.local\n' $node >/run/resolv.conf
  mount --bind /run/resolv.conf /etc/resolv.conf
  ip link set lo up
  ip link add pods address 02:00:00:00:00:01 up type bridge
  ip address add $node/24 dev pods
  ip route add 10.96.0.0/24 dev pods
}

start_control_plane() {
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -days 2 -keyout ca.key -out ca.crt 2>/dev/null
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api -days 2 -keyout api.key -out api.crt -CA ca.crt -CAkey ca.key \
    -addext "subjectAltName=IP:$node,IP:10.96.0.1" -addext basicConstraints=CA:FALSE 2>/dev/null
  echo trial,admin,1,system:masters >tokens.csv
  export KUBECONFIG=$PWD/kubeconfig
  cat >kubeconfig <<END
{"apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": {"token": "trial"}}],
 "clusters": [{"name": "c", "cluster": {"server": "https://$node:6443", "certificate-authority": "$PWD/ca.crt"}}],
 "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u", "namespace": "etcd"}}]}
END
  # With etcd 3.4, the API server cannot start a watch at the newest revision.
  serve store "${peers:?}/etcd-3.5/usr/bin/etcd" --data-dir /run/store --listen-client-urls http://127.0.0.1:12379 \
    --advertise-client-urls http://127.0.0.1:12379 --listen-peer-urls http://127.0.0.1:12380
  serve apiserver kube-apiserver --etcd-servers http://127.0.0.1:12379 --bind-address $node --advertise-address $node \
    --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-cluster-ip-range 10.96.0.0/24 --service-account-key-file ca.key --service-account-signing-key-file ca.key \
    --service-account-issuer https://kubernetes.invalid --kubelet-preferred-address-types InternalIP
  await kubectl get --raw /readyz
  serve controllers kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file ca.crt \
    --flex-volume-plugin-dir /run/flex --pvclaimbinder-sync-period 2s
  serve scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  serve proxy kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --cluster-cidr 10.244.0.0/24 --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 --oom-score-adj "$(cat /proc/self/oom_score_adj)"
}

# import_folder FOLDER PROGRAM: makes the image localhost/FOLDER:1 of those files.
import_folder() {
  mkdir "$1-image"
  tar -cf "$1-image/layer.tar" -C "$1" .
  printf '{"architecture":"%s","os":"linux","config":{"Cmd":["%s"]},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$architecture" "$2" "$(sha256sum <"$1-image/layer.tar" | cut -d' ' -f1)" >"$1-image/config.json"
  printf '[{"Config":"config.json","RepoTags":["localhost/%s:1"],"Layers":["layer.tar"]}]' "$1" >"$1-image/manifest.json"
  tar -c -C "$1-image" manifest.json config.json layer.tar | ctr --namespace k8s.io images import - >/dev/null
}

# import_programs NAME PROGRAM…: makes the image localhost/NAME:1 with those programs in /bin. It runs the first.
import_programs() {
  local program library
  for program in "${@:2}"; do
    install -D --target-directory "$1/bin" "$program"
    for library in $(ldd "$program" | grep -oE '/[^ ]+'); do install -D "$library" "$1$library"; done
  done
  import_folder "$1" "/bin/${2##*/}"
}

import_pause_image() {
  mkdir pause
  printf '#include <signal.h>\n#include <unistd.h>\nint main(void) { signal(SIGTERM, _exit); for (;;) pause(); }\n' |
    gcc -static -x c -o pause/pause -
  import_folder pause /pause
}

start_kubelet() {
  mkdir cni manifests
  echo '{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true,
    "ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}' >cni/pods.conflist
  cat >containerd.toml <<END
version = 2
root = "$PWD/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "$PWD/cni" }
END
  serve containerd containerd --config containerd.toml
  await ctr version
  import_pause_image
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $node
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$node]
clusterDomain: cluster.local
resolvConf: ""
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: {nodefs.available: 1%}
imageGCHighThresholdPercent: 100
failSwapOn: false
oomScoreAdj: $(cat /proc/self/oom_score_adj)
volumePluginDir: /run/flex
staticPodPath: $PWD/manifests
END
  serve kubelet kubelet --config kubelet.yaml --kubeconfig kubeconfig --root-dir "$PWD/kubelet" --node-ip $node
  await kubectl wait node/node --for condition=Ready --timeout 1s
}

# follow_names KIND TEMPLATE: keeps a file for dnsmasq with the address and the name that the template prints for each object.
follow_names() {
  local address name
  kubectl get "$1" --all-namespaces --watch --output "jsonpath=$2" | while read -r name address; do
    if [ -z "$address" ] || [ "$address" = None ]; then continue; fi
    echo "$address $name.svc.cluster.local" >"hosts/$name"
    kill -HUP "$(cat dnsmasq.pid)"
  done
}

start_dns() {
  mkdir hosts
  dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --local=/cluster.local/ --local=/svc/ --addn-hosts="$PWD/hosts" \
    --listen-address=$node --bind-interfaces --user=root --pid-file="$PWD/dnsmasq.pid" --log-facility=/dev/null
  serve pod-names follow_names pods '{.spec.hostname}.{.spec.subdomain}.{.metadata.namespace} {.status.podIP}{"\n"}'
  serve service-names follow_names services '{.metadata.name}.{.metadata.namespace} {.spec.clusterIP}{"\n"}'
}

# A volume whose claim is deleted is never given out again.
make_volumes() {
  local number
  {
    echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
      "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}'
    for number in $(seq $volumes); do
      mkdir -p "volumes/$number"
      echo '{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "volume-'"$number"'"}, "spec": {"storageClassName": "local",
        "capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": "'"$PWD/volumes/$number"'"}, "nodeAffinity":
        {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}}'
    done
  } | kubectl create --filename - >/dev/null
}

keep_logs() {
  local pod
  ctr --namespace k8s.io containers list --quiet >container-ids 2>/dev/null || true
  kubectl describe pods --all-namespaces >pods.log 2>&1 || true
  for pod in /var/log/pods/*; do cp -r "$pod" "pod-${pod##*/}" 2>/dev/null || true; done
}

# start_node IMAGE-FILE…
start_node() {
  local image
  export PATH=${peers:?}/kubernetes-server/bin:$peers/kubernetes-client/bin:$peers/kubernetes-helm/bin:$PATH HOME=$PWD
  isolate
  start_control_plane
  start_kubelet
  for image in "$@"; do ctr --namespace k8s.io images import "$image" >/dev/null; done
  start_dns
  make_volumes
}
