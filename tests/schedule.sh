# shellcheck shell=bash
# Runs the chosen test projects, side by side where their traits allow it; part of ./dev.
# shellcheck disable=SC2154 # run_tests sets tier, projects, system_projects and results.

run_projects() {
  local project workers=${TEST_JOBS:-3} spare='' early='' shared='' calm='' alone=''
  for project in $(longest_first); do
    if runs_in_spare_time "$project"; then spare+=" $project"
    elif ! grep -qxF "$project" <<<"$system_projects" || [ -z "$(programs_of "$project")" ]; then early+=" $project"
    elif [ "$(trait_of "$project" Runs)" = Alone ] || is_heavy "$project"; then alone+=" $project"
    elif [ "$(trait_of "$project" Runs)" = Calm ]; then calm+=" $project"
    else shared+=" $project"; fi
  done
  trap 'stop_tests; exit 130' INT TERM HUP
  # Without job control, background processes would ignore SIGINT, and so would the servers that tests stop by it.
  set -m
  run_each "$spare" &
  compile_programs &
  local compiler=$! first_worker fail_points
  if is_build_wanted FailPoints; then publish_with_fail_points; fi &
  fail_points=$!
  # One worker runs the projects that need no compiled program. The others start when the compiler is done.
  if [ "$workers" -gt 1 ]; then run_each "$early"; fi &
  first_worker=$!
  await_compiler $compiler
  run_in_parallel $((workers - 1)) "$shared $early"
  wait $first_worker
  run_in_parallel "$workers" "$calm"
  await_compiler $fail_points
  run_in_parallel 1 "$alone"
  wait
  set +m
}

# await_compiler PID: ends the run if it fails.
await_compiler() {
  local project
  if wait "$1"; then return; fi
  stop_tests
  # A folder without results counts as a failure.
  for project in $projects; do mkdir -p "$results/$project"; done
  fail "the programs for the tests could not be compiled"
}

# The order keeps a worker from being left alone with a long project at the end.
longest_first() {
  local project
  for project in $projects; do echo "0$(trait_of "$project" Minutes) $project"; done | sort -srn | cut -d' ' -f2
}

runs_in_spare_time() { [ "$tier" = system ] && [ "$(trait_of "$1" Runs)" = InSpareTime ]; }

is_heavy() { [ "$tier" = long ] && [ "$(trait_of "$1" LongRuns)" = Serially ]; }

# run_in_parallel WORKERS "PROJECT …": with at least one worker.
run_in_parallel() {
  local worker started=()
  for ((worker = 0; worker == 0 || worker < $1; worker++)); do run_each "$2" & started+=($!); done
  for worker in "${started[@]}"; do wait "$worker"; done
}

# run_each "PROJECT …": those that no other worker has taken. A release names a folder in ETCD_TEST_RESULTS, which keeps the results of
# the projects that pass, and those do not run again.
run_each() {
  local project kept=${ETCD_TEST_RESULTS:-}
  for project in $1; do
    if ! mkdir "$results/$project" 2>/dev/null; then [ -d "$results/$project" ] || fail "$results/$project cannot be created"; continue; fi
    if [ -n "$kept" ] && [ -d "$kept/$project" ]; then say "$project: passed before"; cp -R "$kept/$project" "$results/"; continue; fi
    run_project "$project"
    if report_project "$results/$project" && [ -n "$kept" ]; then cp -R "$results/$project" "$kept/"; fi
  done
}

run_project() {
  local folder=$results/$1 seconds=1800 status=0 private=(unshare --net) wrapper flags
  flags=(-longRunning 60 -result-xml "$folder/results.xml")
  if [ "$tier" = long ]; then seconds=7200; flags+=(-explicit on); fi
  if is_heavy "$1"; then flags+=(-parallelMode none); fi
  # shellcheck disable=SC2016
  wrapper=(sh -c 'echo $$ >"$0"; exec "$@"' "$folder/pid")
  if runs_in_spare_time "$1"; then seconds=7200; wrapper+=(nice -n 19); fi
  if command -v timeout >/dev/null; then wrapper+=(timeout --kill-after 10 "$seconds"); fi
  if [ "$(trait_of "$1" Network)" = Private ] && grep -qxF "$1" <<<"$system_projects"; then
    if [ "$(id -u)" != 0 ]; then private+=(--map-root-user); fi
    # shellcheck disable=SC2016
    private+=(sh -c 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"' sh)
    if "${private[@]}" true 2>/dev/null; then wrapper+=("${private[@]}"); fi
  fi
  run_chosen "$1" "$tier" "${flags[@]}" >"$folder/log" 2>&1 || status=$?
  rm -f "$folder/pid"
  echo $status >"$folder/exit-code"
  # Documents and Consumers print a table, which matters when they are asked for by name.
  if [ "$projects" = "$1" ]; then grep -aE '^\| ' "$folder/log" >&2 || true; fi
}

stop_tests() {
  trap '' INT TERM HUP
  local process
  # Workers first, each with its process group, so that they start nothing more.
  for process in $(jobs -p); do kill -- "-$process" 2>/dev/null || true; done
  cat "$results"/*/pid 2>/dev/null | xargs kill 2>/dev/null || true
  wait
}
