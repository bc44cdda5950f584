# shellcheck shell=bash
# The steps of `./dev release`; part of ./dev.

# step NAME COMMAND …: runs it, unless it has passed for this commit. So a release that was interrupted goes on where it stopped.
step() {
  local began=$SECONDS
  if [ -e "$steps/$1.passed" ]; then say "$1: passed before"; return; fi
  say "$1: ${*:2}"
  "${@:2}" >"$steps/$1.log" 2>&1 || { tail -n 30 "$steps/$1.log" >&2; fail "$1 failed; its whole output is in $steps/$1.log"; }
  echo $((SECONDS - began)) >"$steps/$1.passed"
}

# The later steps read these copies, because other commands of ./dev replace out/bin and out/packages.
build_release() { ./dev package && rm -rf "${steps:?}"/{bin,packages} && cp -a out/bin out/packages "$steps/"; }

make_release() {
  local version newest steps
  version=$(packaging/version.sh release)
  newest=$(awk '/^## / { print $2; exit }' CHANGELOG.md)
  git rev-parse HEAD >/dev/null || fail "a release needs a clone of the repository"
  [ -z "$(git status --porcelain)" ] || fail "a release is made from a commit; commit or remove what git status lists"
  [ "$(id -u)" = 0 ] || fail "the trials of a release need root"
  case $version in
    "$newest") ;;
    *.git*) say "this commit has no tag, so this is a rehearsal, with the version $version" ;;
    *) fail "the tag says $version, but CHANGELOG.md begins with $newest; correct one of them" ;;
  esac
  steps=$PWD/out/release/steps-$version-$(packaging/version.sh commit)
  mkdir -p "$steps"
  ensure_packages debootstrap systemd-nspawn:systemd-container faketime
  # A test whose program is missing must fail, not be skipped.
  export CI=true

  step lint ./dev lint
  step tests ./dev test --long
  step packages build_release
  step promises released/check "$steps/bin"
  step cfssl env ETCD_PUBLISHED_PROGRAMS="$steps/bin" ./dev test Cfssl
  step deb packaging/try-packages.sh "$steps/packages"
  step rpm packaging/try-rpm.sh "$steps/packages"
  step worst-night packaging/try-worst-night.sh "$steps/packages"

  cp -alfT "$steps/packages" "out/release/$version"
  say "out/release/$version is ready after $(awk '{ sum += $1 } END { print int(sum / 60) }' "$steps"/*.passed) minutes; nothing was published"
}
