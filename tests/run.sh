# shellcheck shell=bash
# `./dev test`: chooses the tests by their traits or names, and builds what they run (docs/internals/tests.md); part of ./dev.
source tests/traits.sh
source tests/needs.sh
source tests/schedule.sh
source tests/results.sh

# run_tests [--system | --long] [--jit] [NAME …]
run_tests() {
  # The functions that this one calls read these variables. The tier is local, system, long, or named for the first two together.
  local tier='' word names=() selected projects system_projects results status=0
  for word in "$@"; do
    case $word in
      --quick) tier=local ;;
      --system | --long) tier=${word#--} ;;
      --jit) export ETCD_TEST_JIT=1 ;;
      -h | --help) usage; return ;;
      -*) say "test takes --system, --long and --jit, but not $word"; return 2 ;;
      *) names+=("$word") ;;
    esac
  done
  if [ ${#names[@]} -eq 0 ]; then
    tier=${tier:-local} selected=$(projects_of_tier "$tier") results=out/test-results/$tier
  else
    tier=${tier:-named} results=out/test-results/named
    selected=$(select_tests "${names[@]}") || return 2
  fi
  projects=$(cut -d' ' -f1 <<<"$selected" | sort -u)
  ensure_sdk
  if [[ $tier != local && $projects == *Etcd.Console.Tests* ]]; then ensure_packages npm:npm; ensure_page; fi
  # shellcheck disable=SC2086
  build_projects $projects
  system_projects=$(for word in $projects; do if has_chosen_system_tests "$word"; then echo "$word"; fi; done)
  # shellcheck disable=SC2086
  ensure_needs "$tier" $system_projects

  mkdir -p "$results"
  exec 8<"$results"
  # A second run would delete the failures of the first.
  if command -v flock >/dev/null && ! flock --nonblock 8; then say "waiting for the other run that writes $results"; flock 8; fi
  rm -rf "${results:?}"/*
  # No test runs long enough to gain from profile-guided compilation, which costs a quarter of their processor time.
  # Write protection of compiled code costs up to a tenth more.
  export DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0 ETCD_TEST_TIER=$tier
  run_projects 8<&-
  case $tier in
    local) say "left out: the tests of ./dev test --system and --long" ;;
    system | named) say "left out: the tests of ./dev test --long" ;;
  esac
  for word in ${names[@]+"${names[@]}"}; do
    if [ -n "$(projects_named "$word")" ] || has_run "${word##*[.+]}" "$results"; then continue; fi
    say "$word ran no test: it belongs to another tier (--system, --long), or has no test of its own"
    status=1
  done
  report_run "$results" && return $status
}

# projects_named WORD: Store means Etcd.Store.Tests, and not Etcd.Archive.Stores.Tests as well.
projects_named() { if [ -d "tests/Libraries/Etcd.$1.Tests" ]; then echo "Etcd.$1.Tests"; else test_projects | grep -iF -- "$1"; fi; }

# select_tests WORD …: a line "PROJECT [FILTER]" for each project, class or test that a word means.
select_tests() {
  local word files class test project
  for word in "$@"; do
    if projects_named "$word"; then continue; fi
    class=${word##*[.+]} test='*'
    if ! files=$(find_in_tests "class $class\b"); then
      class=${word%.*} test=${word##*.}
      class=${class##*[.+]} files=$(find_in_tests "^ *public .*\b$test\(" || true)
      # A class may inherit the test from another file.
      if [ "$word" = "$test" ]; then class='*'; elif [ -n "$files" ]; then files=$(find_in_tests "class $class\b" || true); fi
    fi
    if [ -z "$files" ]; then say "no test project, class or test is called $word"; return 2; fi
    # A nested class is called Outer+Inner.
    if [ "$class" != '*' ]; then class="($class)|($class+*)|(*+$class)"; fi
    cut -d/ -f3 <<<"$files" | sort -u | while read -r project; do echo "$project /*/*/$class/$test"; done
  done
}

find_in_tests() { grep -rlE --include='*.cs' --exclude-dir={obj,bin,'TestKit*'} "$1" tests/*/*/; }

# run_chosen PROJECT TIER [ARGUMENT …]: runs the project's test program on the chosen tests of a tier, through the command in `wrapper`.
run_chosen() {
  local project filter trait='' filters=()
  case $2 in
    local) trait='/[Tier!=System]' ;;
    system) trait='/[Tier=System]' ;;
    long) trait=${ETCD_TEST_NO_TRIALS:+'/[Kind!=Trial]'} ;;
  esac
  while read -r project filter; do
    if [ "$project" = "$1" ]; then filters+=(-filter "${filter:-/*/*/*/*}$trait"); fi
  done <<<"$selected"
  ${wrapper[@]+"${wrapper[@]}"} "$(folder_of "$1")/bin/Release/net11.0/$1" -noLogo -noColor "${filters[@]}" "${@:3}" </dev/null
}

has_chosen_system_tests() {
  if [ "$tier" = local ] || ! has_system_tests "$1"; then return 1; fi
  grep -qxF "$1" <<<"$selected" || [[ $(run_chosen "$1" system -list methods/json) != '[]'* ]]
}

# build_projects PROJECT …: in one build, so that what they share is looked at once. The analyzers are left to `./dev lint`.
build_projects() {
  if [ -n "${ETCD_ALREADY_BUILT:-}" ]; then return; fi
  local folder project list='' status=0
  say "building the tests"
  folder=$(mktemp -d)
  for project in "$@"; do list+="\"$(folder_of "$project")/$project.csproj\","; done
  printf '{"solution": {"path": "%s", "projects": [%s]}}' "$PWD/Etcd.slnx" "${list%,}" >"$folder/tests.slnf"
  dotnet build "$folder/tests.slnf" -c Release -p:RunAnalyzers=false --nologo -v quiet || status=$?
  rm -r "$folder"
  return $status
}

# Compiles the programs that the chosen tests start to machine code, in out/tests. Other tests run meanwhile, so the libraries stay as they
# were built. A program whose sources have not changed is not compiled again.
compile_programs() {
  local project wanted
  # In this order, because etcdctl contains etcdutl.
  wanted=$(for project in $system_projects; do programs_of "$project"; done | sed 's/etcdctl/& etcdutl/' | xargs -n 1 | sort -ru | xargs)
  if [ -n "$wanted" ] && [ -z "${ETCD_TEST_JIT:-}${ETCD_PUBLISHED_PROGRAMS:-}" ]; then
    [ -n "$(c_linker)" ] || fail "these tests need machine code: install gcc, or add --jit"
    publish_into out/tests "$(runtime_id)" "$wanted" -p:BuildProjectReferences=false
  fi
  if [[ $tier == long && -z ${ETCD_TEST_NO_TRIALS:-} ]] && is_build_wanted AllPrograms; then cmd_publish; fi
}

is_build_wanted() { local project; [[ $(for project in $system_projects; do trait_of "$project" Builds; done) == *"$1"* ]]; }

# The crash tests restart this server sixty times, and ReadyToRun code needs seconds for each start. It compiles sooner, so --jit takes it.
# It takes the time that the other tests leave, so it shares no process with their builds, and has folders of its own.
publish_with_fail_points() {
  renice -n 19 -p "$(exec sh -c 'echo $PPID')" >/dev/null
  export MSBUILDDISABLENODEREUSE=1 SharedCompilationId=fail-points
  # Optimising would double the compiler's time.
  if [ -z "${ETCD_TEST_JIT:-}" ]; then publish_into out/tests-failpoints "$(runtime_id)" etcd -p:{FailPoints=true,Optimize=false}; return; fi
  rm -rf out/tests-failpoints
  say "publishing etcd with fail points"
  dotnet publish apps/etcd -c Release -r "$(runtime_id)" --no-self-contained -p:FailPoints=true -p:PublishReadyToRun=true \
    -p:RunAnalyzers=false -p:GenerateDocumentationFile=false -p:EnforceCodeStyleInBuild=false -p:NuGetAudit=false \
    -o out/tests-failpoints --nologo -v quiet
}
