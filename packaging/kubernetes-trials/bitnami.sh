# shellcheck shell=bash
# Trials of the moves from Bitnami's image and from their chart. Their charts and images are not at hand, so the pods are written
# from what those charts ask of an image, and Debian's etcd 3.5 stands in for theirs.

pods=old-headless.etcd.svc.cluster.local scripts=/opt/bitnami/scripts/etcd retention=Delete

# pod_list REPLICAS PORT
pod_list() { seq 0 $(($1 - 1)) | sed "s|.*|old-&=http://old-&.$pods:$2|" | paste -sd,; }

# apply_set IMAGE REPLICAS
apply_set() {
  local probe="exec: {command: [$scripts/healthcheck.sh]}" lifecycle="{preStop: {exec: {command: [$scripts/prestop.sh]}}}"
  if [ "$1" = localhost/go:1 ]; then probe='httpGet: {path: /health, port: 2379}' lifecycle='{}'; fi
  kubectl apply --filename - >/dev/null <<END
apiVersion: v1
kind: Service
metadata: {name: old-headless}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: old}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: old}
spec:
  serviceName: old-headless
  replicas: $2
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: {whenScaled: $retention, whenDeleted: $retention}
  selector: {matchLabels: {app: old}}
  template:
    metadata: {labels: {app: old}}
    spec:
      automountServiceAccountToken: false
      securityContext: {fsGroup: 1001, runAsUser: 1001, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: etcd
          image: $1
          imagePullPolicy: Never
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          resources: {limits: {memory: 384Mi}}
          readinessProbe: {$probe, periodSeconds: 2, timeoutSeconds: 5}
          lifecycle: $lifecycle
          volumeMounts: [{name: data, mountPath: /bitnami/etcd}]
          env:
            - {name: MY_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_ON_K8S, value: "yes"}
            - {name: ETCD_NAME, value: "\$(MY_POD_NAME)"}
            - {name: ETCD_DATA_DIR, value: /bitnami/etcd/data}
            - {name: ALLOW_NONE_AUTHENTICATION, value: "no"}
            - {name: ETCD_ROOT_PASSWORD, value: secret}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: "http://\$(MY_POD_NAME).$pods:2379"}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: "http://0.0.0.0:2379"}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: "http://\$(MY_POD_NAME).$pods:2380"}
            - {name: ETCD_LISTEN_PEER_URLS, value: "http://0.0.0.0:2380"}
            - {name: ETCD_INITIAL_CLUSTER, value: "$(pod_list "$2" 2380)"}
            - {name: ETCD_CLUSTER_DOMAIN, value: $pods}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}}]
END
}

# run_job NAME IMAGE COMMAND-AND-ARGS VARIABLES
run_job() {
  kubectl apply --filename - >/dev/null <<END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  restartPolicy: Never
  securityContext: {fsGroup: 1001, runAsUser: 1001, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  volumes: [{name: snapshots, emptyDir: {}}]
  containers:
    - {name: job, image: "$2", $3, env: [{name: ETCD_ROOT_PASSWORD, value: secret}, $4], volumeMounts: [{name: snapshots, mountPath: /snapshots}],
       securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}}
END
  await kubectl wait "pod/$1" --for 'jsonpath={.status.phase}=Succeeded' --timeout 1s
}

old() { go_etcdctl --endpoints "old-0.$pods:2379" "$@"; }
old_root() { old --user root:secret "$@"; }

# old_serves REPLICAS
old_serves() {
  kubectl rollout status statefulset/old --timeout 1s && [ "$(old_root member list | grep -c ', started, .*, false$')" = "$1" ] &&
    [ "$(old_root member list | wc -l)" = "$1" ] && [ "$(old_root get written --print-value-only)" = by-go ] && ! old get written
}

# recover_old IMAGE: after the loss of all volumes but that of old-2.
recover_old() {
  kubectl get statefulset old --output yaml >statefulset.yaml
  kubectl delete statefulset old --cascade=orphan
  kubectl delete pod old-{0,1,2}
  sed "s|SURVIVOR|old-2|; s|IMAGE|$1|" "${manifests:?}/bitnami-recover.yaml" | kubectl create --filename -
  await kubectl wait job/etcd-recover --for condition=Complete --timeout 1s
  kubectl delete job/etcd-recover persistentvolumeclaim/data-old-{0,1}
  kubectl create --filename statefulset.yaml
} >/dev/null

# image_named NAME: our image with the chart's tag.
image_named() { echo "localhost/$1:$(helm show chart "${chart:?}" | sed -n 's/^version: //p')"; }

begin_go_cluster() {
  import_programs go "${peers:?}/etcd-3.5/usr/bin/etcd"
  apply_set localhost/go:1 3
  await old put written by-go
  { old user add root:secret; old user grant-role root root; old auth enable; } >/dev/null 2>&1
  await old_serves 3
}

try_bitnami() {
  local ours
  ours=$(image_named bitnami-etcd)
  begin_go_cluster

  # What Bitnami's image does under chart 8 when the first pod stops.
  await old_root member remove "$(old_root member list | sed -n 's/, started, old-2,.*//p')"
  apply_set "$ours" 3
  await old_serves 3
  run_job snapshot "$ours" "command: [$scripts/snapshot.sh]" "{name: MY_STS_NAME, value: old}, {name: ETCD_CLUSTER_DOMAIN, value: $pods}"
  kubectl delete persistentvolumeclaim data-old-0 --wait=false >/dev/null
  kubectl delete pod old-0 >/dev/null
  await old_serves 3

  apply_set localhost/go:1 3
  await old_serves 3

  apply_set "$ours" 3
  await old_serves 3
  recover_old "$ours"
  await old_serves 3
  run_job preupgrade "$ours" "command: [$scripts/entrypoint.sh], args: [$scripts/preupgrade.sh]" \
    "{name: ETCD_INITIAL_CLUSTER, value: '$(pod_list 1 2379)'}"
  apply_set "$ours" 1
  await old_serves 1
}

# old_logs POD TEXT
old_logs() { kubectl logs "$1" | grep -F "$2"; }

# The old image cannot be pulled any more, and later a rollback lowers the replicas without chart 12's hook.
try_bitnami_mishaps() {
  local ours retention=Retain
  ours=$(image_named bitnami-etcd)
  begin_go_cluster
  ctr --namespace k8s.io images remove localhost/go:1 >/dev/null
  kubectl delete pod old-{0,1,2} >/dev/null
  await pod_says old-0 ErrImage
  apply_set "$ours" 3
  kubectl delete pods --selector app=old --field-selector status.phase=Pending --wait=false >/dev/null
  await old_serves 3

  apply_set "$ours" 1
  await old_logs old-0 'go back to 3 replicas'
  apply_set "$ours" 3
  await old_serves 3
}

# moved USER:PASSWORD ARGUMENT…
moved() { go_etcdctl --endpoints http://etcd-http.etcd.svc.cluster.local:2379 --user "$@"; }

try_from_bitnami_chart() {
  local retention=Retain values=(--set 'plainHttp=true,clients.app.prefixes={written},clients.app.passwordSecret=login')
  begin_go_cluster
  {
    old_root user add app:earlier
    # The mistake: our chart under their name finds their volumes. It must say so, and leave the way back open.
    kubectl delete statefulset old --cascade=foreground
    helm install mistake "$chart" --set fullnameOverride=old
    await pod_says old-0 "from Bitnami's chart"
    helm uninstall mistake --cascade foreground
    await kubectl wait statefulset/old --for delete --timeout 1s
    apply_set localhost/go:1 3
    await old_serves 3

    kubectl create service clusterip old --tcp 2379
    kubectl create secret generic old --from-literal etcd-root-password=secret
    kubectl create secret generic login --from-literal password=later
    await go_etcdctl --endpoints old.etcd.svc.cluster.local:2379 --user root:secret get written
    sed "s|SOURCE|old|; s|IMAGE|$(image_named etcd)|" "$manifests/bitnami-snapshot.yaml" | kubectl create --filename -
    await kubectl wait job/etcd-move --for condition=Complete --timeout 1s
    helm install etcd "$chart" "${values[@]}" --values "$manifests/bitnami-restore-values.yaml" --wait
    helm upgrade etcd "$chart" "${values[@]}" --wait
    kubectl delete job/etcd-move persistentvolumeclaim/etcd-move --timeout 3m
  } >/dev/null
  await has_voters 3
  [ "$(moved root:secret get written --print-value-only)" = by-go ] || fail "root cannot read the old key"
  await moved app:later put written by-app
  await is_healthy
}
