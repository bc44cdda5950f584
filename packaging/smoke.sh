#!/usr/bin/env bash
# smoke.sh PACKAGES ARCH: runs the programs in the packages of that architecture, with the libraries of its image. If it is not this machine's,
# they run under qemu-user, and exchange a data directory with this machine's programs, if PACKAGES has those, too.
set -euo pipefail
packaging=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=packaging/architectures.sh
source "$packaging/architectures.sh"

oldest_glibc=2.28

say()  { printf '%s\n' "smoke: $*" >&2; }
fail() { say "FAILED: $*"; if [ -s "$work/etcd.log" ]; then tail -n 5 "$work/etcd.log" >&2; fi; exit 1; }

# check WHAT PATTERN COMMAND …: the command succeeds, and its output has the pattern.
check() {
  local what=$1 pattern=$2 output; shift 2
  if ! output=$("$@" 2>&1) || ! grep -qE -- "$pattern" <<<"$output"; then fail "$what: wanted $pattern, got: $output"; fi
  say "ok: $what"
}

# unpack ARCH: the tarball into $work/ARCH, and the image's layer into $work/ARCH/image.
unpack() {
  local folder=$work/$1 layer
  mkdir -p "$folder/image"
  tar -xzf "$packages"/etcd-*-"$1".tar.gz -C "$folder" --strip-components=1
  layer=$(tar -xOf "$packages"/etcd-*-"$1".oci.tar manifest.json | sed 's/.*"Layers":\["\([^"]*\)".*/\1/')
  tar -xOf "$packages"/etcd-*-"$1".oci.tar "$layer" | tar -xz --no-same-owner -C "$folder/image"
}

# words ARCH PROGRAM: sets the array "command" to what starts it.
words() {
  local image=$work/$1/image
  if [ "$1" = "$own" ]; then
    command=("$image"/lib*/ld-linux* --library-path "$image/usr/lib/$(machine_of "$1")-linux-gnu" "$work/$1/bin/$2")
  else
    command=("qemu-$(machine_of "$1")" -L "$image" "$work/$1/bin/$2")
  fi
}

run() { local command; words "$1" "$2"; timeout 120 "${command[@]}" "${@:3}"; }

# ctl ARCH ARGUMENTS: etcdctl, for the member that runs.
ctl() {
  run "$1" etcdctl --endpoints "$url" --cacert ca.pem --cert member.pem --key member-key.pem --dial-timeout 30s --command-timeout 30s "${@:2}"
}

free_port() {
  local port=$((20000 + RANDOM % 10000))
  if (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then free_port; else echo $port; fi
}

# start ARCH: a member on ./data, with TLS and client certificates.
start() {
  local command; words "$1" etcd
  "${command[@]}" --name smoke --data-dir data --listen-client-urls "$url" --advertise-client-urls "$url" --listen-peer-urls "$peer_url" \
    --initial-advertise-peer-urls "$peer_url" --initial-cluster "smoke=$peer_url" --snapshot-count 2 \
    --cert-file member.pem --key-file member-key.pem --trusted-ca-file ca.pem --client-cert-auth >etcd.log 2>&1 &
  server=$!
  local deadline=$((SECONDS + 120))
  until ctl "$1" endpoint health >/dev/null 2>&1; do
    if ! kill -0 "$server" 2>/dev/null || [ $SECONDS -gt $deadline ]; then fail "etcd for $1 does not serve"; fi
    sleep 0.2
  done
}

stop() { kill "-$1" "$server"; wait "$server" 2>/dev/null || true; server=''; }

check_files() {
  local program glibc
  if [ -n "$(compgen -G "$packages/etcd_*_$arch.deb")" ]; then
    check "the .deb is for $arch" "^$arch\$" dpkg-deb --field "$packages"/etcd_*_"$arch".deb Architecture
    dpkg-deb --extract "$packages"/etcd_*_"$arch".deb deb
    diff -r "$arch/bin" deb/usr/bin >&2 || fail "the .deb and the tarball have different programs"
  fi
  diff -r "$arch/bin" "$arch/image/usr/local/bin" >&2 || fail "the image and the tarball have different programs"
  for program in "$arch"/bin/*; do [ "$(architecture_of "$program")" = "$arch" ] || fail "$program is not for $arch"; done
  glibc=$(cat "$arch"/bin/* | grep -aoE 'GLIBC_2\.[0-9]+' | sed 's/GLIBC_//' | sort -uV | tail -n 1)
  [ "$(printf '%s\n' "$glibc" $oldest_glibc | sort -V | tail -n 1)" = $oldest_glibc ] || fail "the programs need glibc $glibc"
  say "ok: all packages have the same programs, for glibc $glibc or newer"
}

make_certificates() {
  echo '{"CN":"smoke CA"}' | run "$arch" cfssl gencert -initca - 2>/dev/null | run "$arch" cfssljson -bare ca
  echo '{"CN":"smoke","hosts":["127.0.0.1"]}' | run "$arch" cfssl gencert -ca ca.pem -ca-key ca-key.pem - 2>/dev/null |
    run "$arch" cfssljson -bare member
  run "$arch" cfssl-certinfo -cert member.pem
}

# A watch from revision 1 gets the event whether it begins before the put or after it.
watch_put() {
  local watcher command deadline=$((SECONDS + 60))
  words "$arch" etcdctl
  "${command[@]}" --endpoints "$url" --cacert ca.pem --cert member.pem --key member-key.pem --dial-timeout 30s watch --rev 1 watched >events &
  watcher=$!
  ctl "$arch" put watched seen >/dev/null
  until grep -q seen events || [ $SECONDS -gt $deadline ]; do sleep 0.2; done
  kill "$watcher"
  cat events
}

# Other items of the report fail, which is not an error here.
security_report() { ctl "$arch" doctor --security || true; }

check_member() {
  check 'cfssl, cfssljson and cfssl-certinfo make a certificate' '"common_name": "smoke"' make_certificates
  start "$arch"
  check 'put over TLS' '^OK$' ctl "$arch" put first "$arch"
  if [ -f "$arch/image/var/lib/dpkg/status.d/libssl3t64" ]; then
    check "Debian 13's OpenSSL has the post-quantum key exchange" '^passed +post-quantum' security_report
  fi
  check 'get' "^$arch\$" ctl "$arch" get first
  check 'watch' '^seen$' watch_put
  check 'snapshot' 'saved' ctl "$arch" snapshot save snapshot.db
  check 'etcdutl reads the snapshot' '"totalKey":[0-9]+' run "$arch" etcdutl snapshot status snapshot.db --write-out json
  stop KILL
  start "$arch"
  check 'a restart after kill -9 has the data' '^seen$' ctl "$arch" get watched
  stop TERM
}

# exchange FROM TO: a directory that one architecture has made and written is opened by the other, and goes back.
exchange() {
  rm -rf data
  start "$1"; ctl "$1" put one "$1" >/dev/null; stop TERM
  start "$2"
  check "$2 opens a directory of $1" "^$1\$" ctl "$1" get one
  ctl "$2" put two "$2" >/dev/null; stop KILL
  start "$1"
  check "and $1 takes it back" "^$2\$" ctl "$2" get two
  stop TERM
}

if [ $# -ne 2 ]; then say "usage: smoke.sh PACKAGES amd64|arm64"; exit 2; fi
packages=$(cd "$1" && pwd) arch=$2 own=$(own_architecture) server='' work=$(mktemp -d)
trap 'if [ -n "$server" ]; then kill -KILL "$server" 2>/dev/null; fi; rm -rf "$work"' EXIT
cd "$work"
[ -n "$(compgen -G "$packages/etcd-*-$arch.tar.gz")" ] || fail "$packages has no packages for $arch; ./dev package makes them"
[ "$arch" = "$own" ] || command -v "qemu-$(machine_of "$arch")" >/dev/null || fail "programs for $arch need qemu-user here"
# The caller's settings are for another cluster.
for variable in $(compgen -e | grep -E '^ETCD(CTL)?_' || true); do unset "$variable"; done
port=$(free_port)
url=https://127.0.0.1:$port peer_url=http://127.0.0.2:$port

unpack "$arch"
check_files
check_member
if [ "$arch" != "$own" ] && [ -n "$(compgen -G "$packages/etcd-*-$own.tar.gz")" ]; then
  unpack "$own"
  exchange "$own" "$arch"
  exchange "$arch" "$own"
elif [ "$arch" != "$own" ]; then
  say "there are no packages for $own, so no data directory is exchanged"
fi
say "the packages for $arch work"
