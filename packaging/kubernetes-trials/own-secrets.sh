# shellcheck shell=bash
# The trial with certificates from another CA.

# own_secret SUFFIX SUBJECT [HOSTS]
own_secret() {
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -CA ca.crt -CAkey ca.key -keyout own.key -out own.crt -subj "$2" \
    -addext basicConstraints=CA:FALSE ${3:+-addext "subjectAltName=$3"} 2>/dev/null
  kubectl create secret generic "etcd-$1" --from-file ca.crt --from-file tls.crt=own.crt --from-file tls.key=own.key >/dev/null
}

try_own_secrets() {
  own_secret server /O=etcd 'DNS:*.etcd-peers.etcd.svc,DNS:etcd.etcd.svc,DNS:etcd.etcd.svc.cluster.local'
  own_secret peer /O=etcd 'DNS:*.etcd-peers.etcd.svc'
  own_secret root /CN=root
  own_secret client-shop /CN=shop
  begin_release --set tls.mode=secrets
  if shop put /other x 2>/dev/null; then fail "the client may write beyond its prefix"; fi
  lose 0
  await has_voters 3
}
