# shellcheck shell=bash
# Trials with a client in a pod of the namespace shop.

in_shop() { kubectl --namespace shop "$@"; }

# start_writer SECRET FLAGS…: a pod in which Go's etcdctl writes with each set of flags in turn. It mounts the Secret as the manual says.
start_writer() {
  local example
  import_programs client /usr/bin/bash /usr/bin/sleep /usr/bin/etcdctl
  example=$(sed -n "/^containers:/,/^\`/{/^\`/d; s/etcd-client-shop/$1/; s/^/  /p}" "${docs:?}/deploy/kubernetes.md")
  cat >writer.sh <<'END'
for ((count = 1; ; count++)); do
  flags=${*:count % $# + 1:1}
  if etcdctl ${flags/PASSWORD/$PASSWORD} --dial-timeout 10s --command-timeout 10s put /shop/$count x; then echo "wrote /shop/$count"
  else echo "FAILED $flags"; fi
  sleep 0.2
done
END
  printf 'apiVersion: v1\nkind: Pod\nmetadata: {name: writer}\nspec:\n%s\n' "$example" |
    in_shop create --dry-run=client --output json --filename - |
    jq --rawfile script writer.sh '.spec.restartPolicy = "Never" | .spec.containers[0] += {image: "localhost/client:1",
      securityContext: {runAsUser: 1000}, command: ["/bin/bash", "-c", $script, "writer"], args: $ARGS.positional,
      env: [{name: "PASSWORD", valueFrom: {secretKeyRef: {name: "login", key: "password", optional: true}}}]}' --args -- "${@:2}" |
    in_shop create --filename - >/dev/null
}

count_writes() { in_shop logs writer | grep -c ^wrote; }
has_written_more_than() { [ "$(count_writes)" -gt "$1" ]; }

check_writer() {
  await has_written_more_than $(($(count_writes) + 3))
  in_shop logs writer >writer.log
  say "  $(grep -c ^wrote writer.log) writes acknowledged, $(grep -c ^FAILED writer.log) failed"
  if grep -B 2 ^FAILED writer.log >&2; then fail "requests have failed"; fi
  as_root get /shop/ --prefix --keys-only >stored-keys
  if sed -n 's/^wrote //p' writer.log | grep -vxFf stored-keys; then fail "acknowledged writes are lost"; fi
}

doctor_says() { { as_root doctor 2>/dev/null || true; } | grep -F "$1"; }
members_may() { in_shop auth can-i --as system:serviceaccount:etcd:etcd --quiet "$@"; }
log_in() { go_etcdctl --endpoints "http://$members-http.etcd.svc.cluster.local:2379" --user "shop:$1" put /shop/login x; }

# The pod starts before its Secret is filled, and goes on writing after its first certificate has expired.
try_other_namespace() {
  kubectl create namespace shop >/dev/null
  install_release --set clients.shop.namespace=shop,tls.lifetime=3m
  start_writer etcd-client-shop '--endpoints https://etcd.etcd.svc:2379 --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key'
  await has_voters 3
  await has_written_more_than 0
  members_may patch secrets/etcd-client-shop || fail "the members may not fill the Secret"
  if members_may get secrets/other || members_may list secrets || members_may watch secrets || members_may create secrets; then
    fail "the members have rights to other Secrets"
  fi
  # A change of the pod makes the kubelet update its files at once. Its own minute is too long for this lifetime.
  for _ in {1..19}; do sleep 10; in_shop annotate pod writer --overwrite "seen=$SECONDS" >/dev/null; done
  check_writer
}

try_missing_secrets() {
  local client=(--set 'clients.shop.namespace=shop,clients.shop.passwordSecret=login,plainHttp=true')
  if install_release "${client[@]}" 2>helm.log || ! grep -q 'namespaces "shop" not found' helm.log; then fail "Helm names no cause"; fi
  await doctor_says 'the namespace shop is missing'
  kubectl create namespace shop >/dev/null
  upgrade_to "${client[@]}"
  await doctor_says 'create secret generic login'
  sed -n 's/.*run: //p' await.log | sh >/dev/null
  await log_in "$(in_shop get secret login --output 'jsonpath={.data.password}' | base64 -d)"

  in_shop patch secret login --patch 'stringData: {password: ""}' >/dev/null
  await doctor_says 'patch secret login'
  sed -n 's/.*run: //p' await.log | sh >/dev/null
  in_shop get secret login --output 'jsonpath={.data.password}' | base64 -d >password
  await log_in "$(<password)"
  await is_healthy

  kubectl delete namespace shop >/dev/null
  await doctor_says 'the namespace shop is missing'
  log_in "$(<password)" >/dev/null
}

make_parent_chart() {
  install -D --target-directory parent/charts "${chart:?}"
  cat >parent/Chart.yaml <<END
{apiVersion: v2, name: parent, version: 1.0.0, dependencies: [
  {name: etcd, version: ">=0.0.0-0", alias: store}, {name: etcd, version: ">=0.0.0-0", alias: locks}]}
END
  cat >parent/values.yaml <<END
store: {nameOverride: store, plainHttp: true, clients: {shop: {prefixes: [/shop/], namespace: shop, passwordSecret: login}}}
locks: {nameOverride: locks, replicas: 1}
END
}

# render_parent ROUND: Helm 3 and 4 take turns. Every round changes each object, and every fifth also restarts the pods.
render_parent() {
  local helms=(helm-3 kubernetes-helm)
  "${peers:?}/${helms[$1 % 2]}/bin/helm" template app parent --namespace etcd --skip-tests \
    --set-string "store.commonAnnotations.round=$1,store.podAnnotations.restart=$(($1 / 5))" >rendered.yaml
}

is_refilled() { in_shop wait secret/app-store-client-shop --for 'jsonpath={.data.ca\.crt}' --timeout 1s; }

# What Argo CD does with an umbrella chart, without and with Replace=true.
try_gitops() {
  local round members=app-store
  kubectl create namespace shop >/dev/null
  in_shop create secret generic login --from-literal password=secret >/dev/null
  make_parent_chart
  render_parent 0
  kubectl apply --filename rendered.yaml >/dev/null
  await has_voters 3
  start_writer app-store-client-shop '--endpoints https://app-store.etcd.svc:2382 --cacert /tls/ca.crt --user shop:PASSWORD' \
    '--endpoints http://app-store-http.etcd.svc:2379 --user shop:PASSWORD'
  await has_written_more_than 0
  for round in {1..10}; do
    render_parent "$round"
    kubectl apply --filename rendered.yaml >/dev/null
    kubectl replace --save-config --filename rendered.yaml >/dev/null
    await is_refilled
    patience=400 await has_voters 3
  done
  check_writer
  await is_healthy
  members=app-locks await has_voters 1
}

# call_json PATH BODY [CURL-FLAG…]
call_json() { curl --silent --fail --max-time 5 --data "$2" "${@:3}" "http://etcd-http.etcd.svc.cluster.local:2379/v3/$1"; }

# APISIX does not log in again when its token is rejected. The Secret and the values are those of the manual.
try_kept_token() {
  local page=${docs:?}/deploy/kubernetes-clients.md token
  grep '^openssl ecparam' "$page" | sh >/dev/null
  grep -A 2 '^flags: {auth-token' "$page" >tokens.yaml
  kubectl create secret generic login --from-literal password=secret >/dev/null
  begin_release --values tokens.yaml --set plainHttp=true,clients.shop.passwordSecret=login
  await is_healthy
  token=$(call_json auth/authenticate '{"name": "shop", "password": "secret"}' | jq -r .token)
  kubectl rollout restart statefulset/etcd >/dev/null
  await has_voters 3
  for _ in {1..18}; do
    call_json kv/range "{\"key\": \"$(printf /shop/x | base64)\"}" -H "Authorization: $token" >/dev/null || fail "the token is rejected"
  done
}
