# shellcheck shell=bash
# The trial of the image under kubeadm.

# kubeadm's own static pod, with nothing but the image's name.
try_kubeadm() {
  local tag
  tag=$(ctr --namespace k8s.io images list --quiet | sed -n 's|^localhost/etcd:\(v.*\)|\1|p')
  cat >kubeadm.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: ${node:?}}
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
