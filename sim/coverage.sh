# shellcheck shell=bash
# Lists the code of Raft, Wal, Store and Server that no seed reaches; part of ./dev.

coverage=out/coverage

# report_coverage MINUTES_OF_RAFT MINUTES_OF_CLUSTERS
report_coverage() {
  local status=0
  rm -rf $coverage
  dotnet tool install coverlet.console --version 3.1.2 --tool-path $coverage/tool >/dev/null
  run_covered RaftChecks RaftChecks "raft --minutes $1" || status=1
  run_covered Simulator simulator "--no-shrink --minutes $2" || status=1
  list_unreached $coverage/*.info | sort -t: -k1,1 -k2,2n >$coverage/unreached.txt
  say "the lines and branches that no seed has reached are in $coverage/unreached.txt"
  return $status
}

# run_covered PROJECT PROGRAM "ARGUMENTS": on a copy, because the tool rewrites the assemblies.
run_covered() {
  dotnet build "sim/$1" -c Release --nologo -v quiet || fail "sim/$1 does not build"
  cp -R "sim/$1/bin/Release/net11.0" "$coverage/$1"
  DOTNET_ROLL_FORWARD=Major $coverage/tool/coverlet "$coverage/$1" --target "$coverage/$1/$2" --targetargs "$3" \
    --single-hit --skipautoprops --include-test-assembly \
    --include '[Etcd.Raft]*' '--include=[simulator]Etcd.'{Raft,Wal,Store,Server}'.*' --format lcov --output "$coverage/$1.info"
}

# list_unreached LCOV_FILE …: a line counts as whole if one of the reports has all its branches. The sums go to standard error.
list_unreached() {
  awk -F'[:,]' '
    $1 == "SF" { file = $0; sub(/.*\/src\//, "src/", file) }
    file !~ /^src\// { next }
    $1 == "DA" { hits[file ":" $2] += $3; if ($3 > 0) ran[FILENAME, file ":" $2] }
    $1 == "BRDA" && $5 + 0 == 0 { partly[FILENAME, file ":" $2] }
    END {
      for (key in ran) if (!(key in partly)) { split(key, part, SUBSEP); whole[part[2]] }
      for (line in hits) {
        split(line, part, "/"); lines[part[2]]++; reached[part[2]] += hits[line] > 0; complete[part[2]] += line in whole
        if (!(line in whole)) print line ": " (hits[line] ? "a branch is not taken" : "not reached")
      }
      for (name in lines)
        printf "%-12s %5d lines, %5d reached, %5d with all branches\n", name, lines[name], reached[name], complete[name] >"/dev/stderr"
    }' "$@"
}
