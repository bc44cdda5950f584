# shellcheck shell=bash
# Scores the simulator against a round of bugs (sim/README.md#bugs-that-it-has-not-seen); part of ./dev.

# score_round ROUND SECONDS [BUG …]: each bug is a patch in sim/bugs/ROUND, and gets so many CPU-seconds of ordinary seeds.
score_round() {
  local round=$PWD/sim/bugs/$1 seconds=$2 copy patch name verdict found=0 all=0
  [ -d "$round" ] || fail "there is no round $1; choose one of: $(cd sim/bugs && echo *)"
  copy=$(mktemp -d)
  # shellcheck disable=SC2064 # The name is gone when the trap runs.
  trap "rm -rf '$copy'" EXIT
  git ls-files -z | tar --null --files-from - -cf - | tar -xf - -C "$copy"
  build_checkers "$copy"
  cp -r "$copy/sim/Simulator/bin/Release/net11.0" "$copy/sound"
  for patch in "$round"/*.patch; do
    name=$(basename "$patch" .patch)
    if [ $# -gt 2 ] && [[ " ${*:3} " != *" $name "* ]]; then continue; fi
    patch --silent --directory "$copy" -p1 --no-backup-if-mismatch <"$patch"
    build_checkers "$copy" "$patch"
    verdict=$(hunt "$copy" "$patch" "$seconds")
    patch --silent --directory "$copy" -p1 --no-backup-if-mismatch --reverse <"$patch"
    printf '%s\t%s\n' "$name" "${verdict:-MISSED}"
    all=$((all + 1))
    if [ -n "$verdict" ]; then found=$((found + 1)); fi
  done
  echo "$found of $all found"
}

touches_raft() { grep -q '^+++ b/src/storage/Etcd.Raft/' "$1"; }

# build_checkers FOLDER [PATCH]
build_checkers() {
  local projects=(Simulator) project
  if [ $# = 2 ] && touches_raft "$2"; then projects+=(RaftChecks); fi
  for project in "${projects[@]}"; do
    dotnet build "$1/sim/$project" -c Release --nologo -v quiet -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false >"$1/build.log" ||
      fail "sim/$project does not build: $(grep -m 1 error "$1/build.log")"
  done
}

# hunt FOLDER PATCH SECONDS: prints the first finding, or nothing. A cluster's finding counts only if its seed passes without the bug.
hunt() {
  local seconds=$3 first=1 line seed used TIMEFORMAT=%U+%S
  if touches_raft "$2"; then
    seconds=$((seconds - $3 / 10))
    line=$(limited $(($3 / 10)) "$1/sim/RaftChecks/bin/Release/net11.0/RaftChecks" raft --first 1 --minutes 600 | grep -a -m 1 FOUND) || true
    if [ -n "$line" ]; then echo "by Raft's checker: ${line:0:100}"; return; fi
  fi
  while [ "$seconds" -gt 0 ]; do
    used=$({ time limited "$seconds" "$1/sim/Simulator/bin/Release/net11.0/simulator" --first $first --minutes 600 \
      --first-only --no-shrink >"$1/run.log" 2>&1 || true; } 2>&1 | tail -n 1 | awk -F+ '{ print int($1 + $2) + 1 }')
    seconds=$((seconds - used))
    line=$(grep -a -m 1 '^seed [0-9]* FOUND' "$1/run.log" | tr -d '\0') || return 0
    read -r _ seed _ <<<"$line"
    if "$1/sound/simulator" --seed "$seed" >/dev/null; then echo "after $(($3 - seconds)) s: ${line:0:100}"; return; fi
    first=$((seed + 1))
  done
}

# limited SECONDS PROGRAM …: the kernel ends it when it has used that much CPU.
limited() { (ulimit -c 0 -t "$1" && exec "${@:2}"); }
