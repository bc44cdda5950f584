# shellcheck shell=bash
# The steps of `./dev release`; part of ./dev.

# step NAME COMMAND …: runs it, unless another worker has taken it or it has passed for this commit. So a second run repeats only what
# failed or was interrupted.
step() {
  local began=$SECONDS
  if ! mkdir "$steps/taken/$1" 2>/dev/null; then
    [ -d "$steps/taken/$1" ] || fail "$steps/taken/$1 cannot be created; check that the disk has room"
    return 0
  fi
  if [ -e "$steps/$1.passed" ]; then say "$1: passed before"; return; fi
  say "$1: started"
  if "${@:2}" >"$steps/$1.log" 2>&1 </dev/null; then
    touch "$steps/$1.passed"
    say "$1: passed in $((SECONDS - began)) s"
  else
    tail -n 30 "$steps/$1.log" >&2
    say "$1: FAILED after $((SECONDS - began)) s"
  fi
}

exit_unless_all_passed() {
  local taken failed=()
  for taken in "$steps"/taken/*; do [ -e "$steps/${taken##*/}.passed" ] || failed+=("${taken##*/}"); done
  [ ${#failed[@]} = 0 ] || fail "these steps failed: ${failed[*]}. Their output is in $steps; ./dev release repeats them"
}

# side_by_side FUNCTION …: each in a process group of its own, so that an interruption reaches everything that it has started.
side_by_side() {
  local worker group groups=() status=0
  trap 'kill -- "${groups[@]}" 2>/dev/null || true; wait; exit 130' INT TERM HUP
  set -m
  for worker in "$@"; do "$worker" & groups+=("-$!"); done
  set +m
  for group in "${groups[@]}"; do wait "${group#-}" || status=$?; done
  trap - INT TERM HUP
  return $status
}

# The trials are left out here, because later steps run them on the packages of the release.
test_sources() { step tests env ETCD_TEST_RESULTS="$steps/test-results" ETCD_TEST_NO_TRIALS=1 ./dev test --long; }

package_sources() { step packages package_a_clone; }

# A clone keeps this build apart from that of the tests. At a low priority, it uses the time in which the tests wait.
package_a_clone() (
  clone=$(mktemp -d)
  trap 'rm -rf "$clone"' EXIT
  git clone --quiet . "$clone" && MSBUILDDISABLENODEREUSE=1 nice "$clone/dev" package &&
    rm -rf "${steps:?}"/{bin,packages,symbols} && mv "$clone"/out/{bin,packages,symbols} "$steps/"
)

try_programs() {
  step promises released/check "$steps/bin"
  step cfssl env ETCD_PUBLISHED_PROGRAMS="$steps/bin" ./dev test Cfssl
  step oldest-systems env ETCD_PUBLISHED_PROGRAMS="$steps/bin" ./dev test --long SystemTests
  step fresh-seeds ./dev sim --minutes 60
  try_on_kubernetes
}

# One after the other, because they share the machine that they copy.
try_on_machines() {
  step deb packaging/try-packages.sh "$steps/packages"
  step rpm packaging/try-rpm.sh "$steps/packages"
  step worst-night packaging/try-worst-night.sh "$steps/packages"
  step recovery packaging/try-recovery.sh "$steps/packages"
  step large-database packaging/try-large-database.sh "$steps/packages"
  step reboots-tpm packaging/try-reboots.sh "$steps/packages" tpm
  step reboots-vault packaging/try-reboots.sh "$steps/packages" vault
  step reboots-rebind packaging/try-reboots.sh "$steps/packages" rebind
  step ansible env INTERRUPT=1 packaging/try-ansible.sh "$steps/packages"
  try_on_kubernetes
}

try_on_kubernetes() {
  local trial
  sed -n 's/^try_\([a-z0-9_]*\)().*/\1/p' packaging/kubernetes-trials/*.sh | sort | while read -r trial; do
    step "kubernetes-$trial" packaging/try-kubernetes.sh "$steps/packages" "$trial"
  done
}

# check_commit VERSION
check_commit() {
  local newest
  newest=$(awk '/^## / { print $2; exit }' CHANGELOG.md)
  git rev-parse HEAD >/dev/null || fail "a release needs a clone of the repository"
  [ -z "$(git status --porcelain)" ] || fail "a release is made from a commit; commit or remove what git status lists"
  case $1 in
    "$newest") ;;
    *.git*) say "this commit has no tag, so this is a rehearsal, with the version $1" ;;
    *) fail "the tag says $1, but CHANGELOG.md begins with $newest; correct one of them" ;;
  esac
}

# use_earlier_release VERSION: sets the variables with which tests/Manual/RoutineOperations and the trial helm_3 begin at the release before that one.
use_earlier_release() {
  local earlier tarballs
  earlier=$(awk -v this="$1" '/^## [0-9]/ && $2 != this { print $2; exit }' CHANGELOG.md)
  if [ -z "$earlier" ]; then return; fi
  EARLIER=$(realpath -m "${EARLIER:-out/release/$earlier}")
  tarballs=("$EARLIER"/etcd-*-"$(uname -m | sed 's/x86_64/amd64/;s/aarch64/arm64/')".tar.gz)
  [ -f "${tarballs[0]}" ] || fail "the upgrade tests need the packages of $earlier; put them into $EARLIER, or name their folder in EARLIER"
  mkdir -p "$steps/earlier"
  tar -xzf "${tarballs[0]}" -C "$steps/earlier" --strip-components 1
  export EARLIER ETCD_UPGRADE_FROM=$steps/earlier/bin/etcd
}

# Tests read the working tree, so their results hold for the commit only if no file was touched since its first step.
sources_are_untouched() {
  local file
  [ "$(cat "$steps/commit" 2>/dev/null)" = "$(git rev-parse HEAD)" ] && [ -z "$(git status --porcelain)" ] || return 1
  while IFS= read -r -d '' file; do [ ! "$file" -nt "$steps/commit" ] || return 1; done < <(git ls-files -z)
}

# The variables that choose other programs or fewer cases for the tests, or let them rewrite what they expect.
unset_test_settings() {
  local name
  for name in $(compgen -e); do
    case $name in
      ETCD_TEST_* | ETCD_CRASH_* | ETCD_ALREADY_BUILT | ETCD_PUBLISHED_PROGRAMS | ETCD_CONSUMERS | ETCD_UNDER_TEST | RAFT_* | \
        *_REWRITE | *_SEED | *_SEEDS | *_ROUNDS | *_MINUTES) say "a release ignores $name"; unset "$name" ;;
    esac
  done
}

make_release() {
  local version steps
  version=$(packaging/version.sh release)
  check_commit "$version"
  [ "$(id -u)" = 0 ] || fail "the trials of a release need root"
  if [ -n "${SIGNING_KEY:-}" ]; then SIGNING_KEY=$(realpath -e "$SIGNING_KEY") || fail "SIGNING_KEY must be the path of a key in PEM"; fi
  steps=$PWD/out/release/steps-$version-$(packaging/version.sh commit)
  if ! sources_are_untouched; then rm -rf "$steps"; mkdir -p "$steps"; git rev-parse HEAD >"$steps/commit"; fi
  rm -rf "$steps/taken"
  mkdir -p "$steps"/{taken,test-results}
  # A test whose program is missing must fail, not be skipped.
  export CI=true
  unset_test_settings
  use_earlier_release "$version"

  # The page comes first, or the server would be compiled again for it.
  step page ./dev page
  step setup ./dev setup --long &
  step lint ./dev lint
  wait
  exit_unless_all_passed
  side_by_side test_sources package_sources
  if [ -e "$steps/packages.passed" ]; then side_by_side try_on_machines try_on_kubernetes try_programs; fi
  exit_unless_all_passed
  sources_are_untouched || fail "the sources have changed during this run; ./dev release starts over"

  grep -shaF -A 1 '[SKIP]' "$steps"/test-results/*/log >&2 || true
  cp -alfT "$steps/packages" "out/release/$version"
  say "out/release/$version is ready, and nothing was published. This run took $((SECONDS / 60)) minutes"
}
