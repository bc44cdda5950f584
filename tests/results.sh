# shellcheck shell=bash
# Reads the results of test projects; part of ./dev. Each project has a folder with its log, exit-code and xunit's results.xml.

# elements_of TAG FILE …: each opening tag on a line.
elements_of() { grep -shao "<$1 [^>]*>" "${@:2}" || true; }

# count_results FOLDER: prints "PASSED FAILED SKIPPED SECONDS".
count_results() {
  elements_of assembly "$1/results.xml" | awk -F'"' -v status="$(cat "$1/exit-code" 2>/dev/null)" '
    { for (i = 1; i < NF; i += 2) { name = $i; gsub(/.* |=/, "", name); count[name] = $(i + 1) } }
    END {
      failed = count["failed"] + count["errors"]
      # A program that ends badly without naming a test, and a run without any test, are failures.
      if (failed == 0 && (status != "0" || count["passed"] + count["skipped"] == 0)) failed = 1
      printf "%d %d %d %d\n", count["passed"], failed, count["skipped"], count["time"]
    }'
}

# has_run CLASS|TEST FOLDER: for the folder of a whole run.
has_run() { elements_of test "$2"/*/results.xml | grep -vF 'result="NotRun"' | grep -E " (type|method)=\"([^\"]*[.+])?$1[\"+]" >/dev/null; }

# explain_exit FOLDER FAILED
explain_exit() {
  case $(cat "$1/exit-code"):$2 in
    124:*) echo "${1##*/} did not end; its log names the test that hangs" ;;
    0:1) echo "${1##*/} ran no test; the chosen ones may need --system or --long" ;;
  esac
}

# report_project FOLDER: fails if the project has failed.
report_project() {
  local passed failed skipped seconds report
  read -r passed failed skipped seconds < <(count_results "$1")
  # In one piece, because other projects report at the same time.
  report=$(
    if [ "$failed" -gt 0 ]; then cat "$1/log"; else grep -aF -A 1 '[SKIP]' "$1/log" || true; fi
    explain_exit "$1" "$failed"
    printf '%-30s passed %4d, failed %d, skipped %d in %d s' "${1##*/}" "$passed" "$failed" "$skipped" "$seconds"
  )
  printf '%s\n' "$report" >&2
  [ "$failed" -eq 0 ]
}

# report_run FOLDER: for the folder of a whole run. Writes times.tsv, which has the seconds of each test, the slowest first.
report_run() {
  elements_of test "$1"/*/results.xml | awk -F'"' '
    { for (i = 1; i < NF; i += 2) value[$i] = $(i + 1); seconds[value[" type="] "." value[" method="]] += value[" time="] }
    END { for (test in seconds) printf "%.1f\t%s\n", seconds[test], test }' | sort -rn >"$1/times.tsv"
  say "results, logs and times are in $1"
  report_total "$1"/*/
}

# report_total FOLDER …: repeats the failures, for whoever reads only the end, and prints the sum. Fails if a project has failed.
report_total() {
  local folder
  for folder in "$@"; do grep -shaE -A 12 '\[FAIL\]$' "$folder/log" | cut -c -400 >&2 || true; done
  for folder in "$@"; do count_results "$folder"; done | awk '
    { passed += $1; failed += $2; skipped += $3 }
    END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit failed > 0 }'
}
