# Every line of table.py runs after this file, in its side's folder. stages.py sets the variables.
# shellcheck shell=bash
set -euo pipefail

# await COMMAND…: repeats it until it succeeds, for a minute at most.
await() { until "$@"; do [ $SECONDS -lt 60 ]; sleep 0.02; done; }

# until_output TEXT COMMAND…: for a command that never exits. Waiting for it makes its memory count.
until_output() {
  exec 3< <(exec "${@:2}")
  grep -qaF -m1 -- "$1" <&3
  kill -KILL $! 2>/dev/null || true
  wait $! || true
}

# http PATH [curl flag …]
http() { curl -fsS --cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" "$ETCDCTL_ENDPOINTS$1" "${@:2}"; }

# api PATH BODY
api() { http "/v3/$1" -d "$2"; }

# api_many PATH COUNT BODY
api_many() { python3 "${BASH_ENV%/*}/api.py" "$ETCDCTL_ENDPOINTS" "$@"; }

v2() { ETCDCTL_API=2 etcdctl --ca-file "$ETCDCTL_CACERT" --cert-file "$ETCDCTL_CERT" --key-file "$ETCDCTL_KEY" "$@"; }

v2_keys() { v2 get "/many/$VALUES" || http "/v2/keys/many/[1-$VALUES]" -X PUT -d value=v --parallel; }

grpc_proxy() {
  etcd grpc-proxy start --listen-addr "$SPARE" --endpoints "$ETCDCTL_ENDPOINTS" \
    --{cacert,trusted-ca-file}="$ETCDCTL_CACERT" --cert{,-file}="$SECRETS/proxy.pem" --key{,-file}="$SECRETS/proxy.key"
}
gateway() { etcd gateway start --listen-addr "$SPARE" --endpoints "${ETCDCTL_ENDPOINTS#https://}"; }

# proxied ARGUMENT…: etcdctl at the proxy.
proxied() { ETCDCTL_ENDPOINTS=https://$SPARE etcdctl "$@"; }
await_proxy() { await listens; ETCDCTL_COMMAND_TIMEOUT=3s proxied get none; }
listens() { : 2>/dev/null <>"/dev/tcp/${SPARE/://}"; }

id_of() { etcdctl member list | awk -F ', ' -v name="$1" '$3 == name { print $1 }'; }

# lead NAME
lead() { ETCDCTL_ENDPOINTS=$ALL etcdctl move-leader "$(id_of "$1")"; }

# A member's ID comes from its URL and the current second, and a removed ID is rejected. So each learner gets another loopback address.
new_address() { echo "127.1.$((RANDOM % 250)).$((RANDOM % 250 + 1))"; }
add_learner() { etcdctl member add spare --learner --peer-urls "https://$(new_address):$SPARE_PORT"; }
learner() { etcdctl member list | awk -F ', ' '$2 == "unstarted" { print $1 }'; }
remove_learner() { etcdctl member remove "$(learner)"; }

revision() { etcdctl get none -w fields | awk '/"Revision"/ { print $3 }'; }
new_lease() { etcdctl lease grant 3600 | cut -d' ' -f2 >id; }

# put_many COUNT PREFIX [put flag]: small keys, a hundred in each transaction.
put_many() {
  local first
  for ((first = 0; first < $1; first += 5000)); do
    { echo; seq -f "put ${3:-} $2%08.0f v" $first $((first + 5000 < $1 ? first + 4999 : $1 - 1)); echo; echo; } | etcdctl txn
  done
}

# Copies from/ to to/ within the cluster, and ends when the last key has arrived.
mirror() {
  etcdctl make-mirror "$ETCDCTL_ENDPOINTS" --prefix from/ --dest-prefix to/ --dest-insecure-transport=false \
    --dest-cacert "$ETCDCTL_CACERT" --dest-cert "$ETCDCTL_CERT" --dest-key "$ETCDCTL_KEY" &
  until_output to/00000999 etcdctl watch to/00000999
  kill -KILL %1
}

# One lease with a small key for every ten values.
full_lease() { new_lease; put_many $((VALUES / 10)) leased/ "--lease=$(<id)"; }

# The side's own snapshot, which is encrypted if the side is, and a data directory made of it.
saved() { [ -e saved.db ] || { etcdctl snapshot save saved.db; sync; }; }
stopped() { saved; [ -e stopped ] || { etcdutl snapshot restore saved.db --data-dir stopped; sync; }; }

# With authentication on, the members know their clients by the name in the certificate, which is root.
root_user() { etcdctl user get root || { etcdctl user add root:secret; etcdctl user grant-role root root; }; }
with_user() { etcdctl user add u --no-password; etcdctl role add r; }
without_user() { etcdctl user delete u || true; etcdctl role delete r || true; }

many_users() { [ -e users ] || api_many auth/user/add "$USERS" '{"name":"u#","options":{"no_password":true}}'; touch users; }
many_grants() {
  [ ! -e grants ] || return 0
  api auth/role/add '{"name":"many"}'
  api_many auth/role/grant "$USERS" '{"name":"many","perm":{"permType":"READ","key":"#"}}'
  touch grants
}

# A CA, and a certificate with its request. The keys are ECDSA, because the search for an RSA key takes a random time.
cfssl_files() {
  [ ! -e leaf.pem ] || return 0
  echo '{"CN":"chores","hosts":["a.example"],"key":{"algo":"ecdsa","size":256}}' >csr.json
  seq "$VALUES" >serials
  cfssl gencert -initca csr.json | cfssljson -bare ca
  cfssl gencert -ca ca.pem -ca-key ca-key.pem csr.json >leaf.json
  cfssljson -bare leaf <leaf.json
}

cfssl_server() { cfssl_files; cfssl serve -address "${SPARE%:*}" -port "${SPARE#*:}" -ca ca.pem -ca-key ca-key.pem; }

# init_in FOLDER [flag …]
init_in() { etcd init --name new --address 127.0.0.1 --client-port "${SPARE#*:}" --peer-port "$SPARE_PORT" --dir "$@"; }
join_in() { etcd join --name new --address "$(new_address)" --client-port "${SPARE#*:}" --peer-port "$SPARE_PORT" --dir "$@"; }

# A deletion that the archive has.
deleted() {
  etcdctl put gone/key value
  etcdctl del gone/key
  revision >deletion
  sleep 1 # A command would otherwise wait for the member's next write to the archive.
}
