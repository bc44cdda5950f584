# Sourced by `api-server`, `everyday`, `growth`, `leases`, `neighbours`, `quiet`, `sick` and `upstream`, which set $cases first.
# It checks their arguments and programs, and runs the loads of `Load everyday`.
# shellcheck shell=bash
source benchmarks/Load/members.sh

load_before=$(cut -d' ' -f1 </proc/loadavg)
ours=${OURS:-out/bin/etcd}
theirs=${THEIRS:-/usr/bin/etcd}
driver=${DRIVER:-benchmarks/Load/bin/Release/net11.0/Load}

fail() { echo "${0##*/}: $1" >&2; exit 1; }

for name in "$@"; do [[ " ${cases[*]:?} " == *" $name "* ]] || fail "there is no case $name; the cases are: ${cases[*]}"; done
[ "$ours" = none ] || command -v "$ours" >/dev/null || fail "$ours is missing (./dev publish)"
[ "$theirs" = none ] || command -v "$theirs" >/dev/null || fail "$theirs is missing (./dev setup)"
[ -n "${DRIVER:-}" ] || dotnet build benchmarks/Load -c Release --nologo -v quiet >&2

source benchmarks/Load/cluster.sh

declare -A labels=(
  [p50]='p50 µs' [p99]='p99 µs' [late]='of the p50, µs that the driver sent late' [rate]='requests/s ↑'
  [cpu]='CPU µs/request' [switches]='context switches/request'
  [event_p50]='put to event, p50 µs' [event_p99]='put to event, p99 µs'
  [cpu_per_second]='CPU µs/s' [switches_per_second]='context switches/s'
  [disk_per_second]='KB/s to the disks' [connections_per_second]='new connections/s' [resident]='resident memory, MB'
)

# drive TITLE LOAD ENDPOINTS FIGURE…: notes these figures of the load for $side. $processes names the members, the leader first.
drive() {
  local figure
  # Without tiers, the driver compiles each method once, during the warm-up.
  DOTNET_TieredCompilation=0 DOTNET_gcConcurrent=0 offering_x25519 \
    "${driver:?}" everyday "$3" "$2" "${seconds:?}" "${processes:?}" >"${work:?}/figures"
  for figure in "${@:4}"; do
    note "${side:?}" "$1: ${labels[$figure]}" "$(awk -v name="$figure" '$1 == name { printf "%." ($2 < 100) "f", $2 }' "$work/figures")"
  done
  if [ "$side" = ours ]; then sed -n "s/^thread\t/${current:?} $2\t/p" "$work/figures" >>"$work/threads"; fi
}

print_threads() {
  echo
  echo 'Our threads by name, per request (idle and trickle: per second). Means of the rounds, and of the two followers.'
  echo
  echo '| Case | Member | Name | Threads | CPU µs | CPU µs of the busiest | Context switches |'
  echo '|---|---|---|---:|---:|---:|---:|'
  awk -F '\t' -v rounds="${rounds:?}" '
    { row = $1 " | " $2 " | " $3; for (i = 4; i <= 7; i++) sums[row, i] += $i / rounds; rows[row] }
    END {
      for (row in rows) {
        if (sums[row, 5] < 0.05) continue
        printf "| %s | %.0f | %.1f | %.1f | %.2f |\n", row, sums[row, 4], sums[row, 5], sums[row, 6], sums[row, 7]
      }
    }' "$work/threads" | LC_ALL=C sort -t '|' -k2,2 -k3,3r -k6,6nr
}
