# shellcheck shell=bash
# Installs what test projects declare in their traits Needs and LongNeeds (docs/internals/tests.md#traits); part of ./dev.
source tests/traits.sh

# ensure_needs TIER PROJECT …
ensure_needs() {
  local project need needs packages=()
  needs=$(for project in "${@:2}"; do
    trait_of "$project" Needs
    if [ "$1" = long ]; then trait_of "$project" LongNeeds; fi
  done | tr ' ' '\n' | sort -u)
  for need in $needs; do if [[ $need != @* ]]; then packages+=("$need"); fi; done
  ensure_packages ${packages[@]+"${packages[@]}"}
  for need in $needs; do if [[ $need == @* ]]; then ensure_peer "${need#@}"; fi; done
}

# ensure_peer NAME: a program that this machine's Debian release lacks.
ensure_peer() {
  case $1 in
    etcd-3.5) ensure_from_debian trixie "$1" etcd-server etcd-client ;;
    openssl-3.5) ensure_from_debian trixie "$1" openssl libssl3t64 libc6 zlib1g libzstd1 libsqlite3-0 ;;
    openssl-fips) ensure_from_debian trixie "$1" openssl-provider-fips ;;
    openssl-1.1) ensure_from_debian bullseye "$1" libssl1.1 ;;
    openssl-pq) ensure_from_conda "$1" 3.5.9 openssl openssl ;;
    openssl-4) ensure_from_conda "$1" 4.0.1 openssl openssl ;;
    glibc-2.28) ensure_from_conda "$1" 2.28 "$(uname -m)-conda-linux-gnu/sysroot" "sysroot_linux-$(uname -m | sed s/x86_//)" ;;
    trixie-consumers) ensure_from_debian trixie "$1" patroni python3-etcd3gw vip-manager2 ;;
    coredns) ensure_from_conda "$1" 1.8.4 coredns ;;
    go) ensure_from_conda "$1" 1.26.3 go go-nocgo ;;
    helm-3) ensure_from_conda "$1" 3.19.0 helm kubernetes-helm ;;
    kubernetes-client) ensure_from_conda "$1" 1.34.3 kubectl ;;
    kubernetes-helm) ensure_from_conda "$1" 4.2.0 helm ;;
    kubernetes-server) ensure_from_conda "$1" 1.34.3 kube-apiserver ;;
    minio-server) ensure_from_conda "$1" 2025.01.20.14.49.07 minio ;;
    seaweedfs) ensure_from_conda "$1" 4.18 weed ;;
    traefik) ensure_from_conda "$1" 3.7.1 traefik ;;
    vault) ensure_from_conda "$1" 2.0.1 vault ;;
    azurite) ensure_from_npm "$1" 3.35.0 ;;
    dotnet-windows) ensure_windows_runtime ;;
    npm-etcd3) ensure_node_client ;;
    *) fail "a test project needs @$1, which tests/needs.sh cannot install" ;;
  esac
}

# ensure_from_debian RELEASE NAME PACKAGE …: packages of another release, unpacked in .peers/NAME.
ensure_from_debian() {
  local release=$1; shift
  if [ -d ".peers/$1" ] || [ -n "${ETCD_NO_INSTALL:-}" ]; then return; fi
  say "unpacking ${*:2} of Debian $release in .peers/$1"
  packaging/fetch-debian.sh "$release" ".peers/$1" "${@:2}" || say "${*:2} could not be fetched; tests with them will say so"
}

# ensure_from_conda NAME VERSION PROGRAM|FOLDER [PACKAGE]: what Debian lacks, from conda-forge into .peers/NAME.
ensure_from_conda() {
  local folder=$PWD/.peers/$1
  if [ -x "$folder/bin/$3" ] || [ -d "$folder/$3" ]; then return; fi
  if [ -n "${ETCD_NO_INSTALL:-}" ] || ! command -v micromamba >/dev/null; then
    say "$1 is missing, and only micromamba installs it; tests with it will say so"
    return
  fi
  say "installing $1 $2 from conda-forge into .peers/$1"
  rm -rf "$folder"
  micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "${4:-$1}=$2" >&2 ||
    say "$1 could not be installed; tests with it will say so"
}

# ensure_from_npm PACKAGE VERSION: into .peers/PACKAGE.
ensure_from_npm() {
  # npm writes that file when it has installed everything.
  if [ -e ".peers/$1/node_modules/.package-lock.json" ] || [ -n "${ETCD_NO_INSTALL:-}" ]; then return; fi
  ensure_packages npm:npm
  say "installing $1 $2 from npm into .peers/$1"
  mkdir -p ".peers/$1"
  npm install --prefix ".peers/$1" --ignore-scripts --no-audit --no-fund --silent "$1@$2" ||
    say "$1 could not be installed; tests with it will say so"
}

ensure_windows_runtime() {
  if [ -d .peers/dotnet-windows ] || [ -n "${ETCD_NO_INSTALL:-}" ]; then return; fi
  say "unpacking .NET for Windows in .peers/dotnet-windows"
  tests/windows-runtime.sh .peers/dotnet-windows >&2 || say ".NET for Windows could not be fetched; tests with it will say so"
}

ensure_node_client() {
  local folder=tests/Compatibility/Consumers/node
  if [ -d $folder/node_modules ] || [ -n "${ETCD_NO_INSTALL:-}" ]; then return; fi
  ensure_packages npm:npm
  if ! command -v npm >/dev/null; then return; fi
  (cd $folder && npm ci --no-audit --no-fund --silent) || say "npm could not install the etcd3 client; its tests will say so"
}
