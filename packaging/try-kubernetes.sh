#!/usr/bin/env bash
# try-kubernetes.sh [PACKAGES [TRIAL …]]: the chart and the images on a real Kubernetes node, as the manual uses them. Needs root, and what
# `./dev test --long Packaging` installs. A trial is a function try_TRIAL in kubernetes-trials/, and gets a new node. By default all run.
# DELETIONS=50 LOSSES=5 DRAIN_SECONDS=10
# With EARLIER=PACKAGES, the trial helm_3 installs its release from those packages, and upgrades it under writes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") trials=("${@:2}")
export peers=$PWD/.peers manifests=$PWD/packaging/kubernetes docs=$PWD/docs
# shellcheck source=/dev/null
for part in packaging/kubernetes-trials/*.sh; do source "$part"; done

# run_isolated TRIAL: calls this script again, in namespaces of its own.
run_isolated() {
  local work container status=0
  work=$(mktemp -d)
  chmod 755 "$work"
  touch "$work/container-ids"
  env -i TRIAL_FOLDER="$work" PATH=/usr/sbin:/usr/bin:/sbin:/bin DELETIONS="${DELETIONS:-50}" LOSSES="${LOSSES:-5}" \
    EARLIER="${EARLIER:+$(realpath "$EARLIER")}" DRAIN_SECONDS="${DRAIN_SECONDS:-10}" \
    unshare --net --mount --uts --ipc --pid --kill-child --mount-proc "$PWD/packaging/try-kubernetes.sh" "$packages" "$1" || status=$?
  # Control groups outlive the namespaces.
  while read -r container; do rmdir /sys/fs/cgroup/{,*/}k8s.io/"$container" 2>/dev/null || true; done <"$work/container-ids"
  if [ $status = 0 ]; then rm -rf "$work"; else say "$1 has failed; the logs are in $work"; fi
  return $status
}

# run_here TRIAL
run_here() {
  cd "$TRIAL_FOLDER"
  trap keep_logs EXIT
  say "$1"
  start_node "$packages"/*-"${architecture:?}".oci.tar ${EARLIER:+"$EARLIER"/etcd-*-"$architecture".oci.tar}
  create_namespace
  "try_$1"
  if [ -e acknowledged ]; then check_writes; fi
  say "  ok after $SECONDS s"
}

if [ -n "${TRIAL_FOLDER:-}" ]; then run_here "${trials[0]}"; exit; fi

mapfile -t known < <(compgen -A function try_ | sed 's/^try_//')
[ ${#trials[@]} -gt 0 ] || trials=("${known[@]}")
for trial in "${trials[@]}"; do [[ " ${known[*]} " == *" $trial "* ]] || fail "there is no trial $trial; choose from: ${known[*]}"; done
failed=()
for trial in "${trials[@]}"; do run_isolated "$trial" || failed+=("$trial"); done
[ ${#failed[@]} = 0 ] || fail "${failed[*]}"
