# Sourced by `run` and `soak`: the cases in which a server does something large, and what its writers and its memory notice of that.
cliffs=(idle neighbour defrag compact large-values in-flight lists fan-out renew expire connections watches)

ctl() { ETCDCTL_API=3 etcdctl --endpoints "$url" --command-timeout 10m "$@"; }
drive() { "$driver" "$1" "127.0.0.1:$port" "${@:2}"; }
drive_evenly() { evenly drive "$@"; }
compact_all() { ctl compaction --physical "$(drive revision | sed 's/.* //;s/[.].*//')"; }
until_leases_end() { while [ -n "$(ctl get --prefix leased/ --limit 1 --keys-only)" ]; do sleep 1; done; }

# Without the pages of the database, which belong to the kernel's cache.
private_mb() { awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/$pid/status"; }

# most_private_mb COMMAND…: the peak while it runs; its output goes to $work/out.
most_private_mb() {
  local most=0 now
  "$@" >"$work/out" &
  while kill -0 $! 2>/dev/null; do now=$(private_mb); ((now <= most)) || most=$now; sleep 0.1; done
  wait $! && echo "$most"
}

# beside_writer ROW COMMAND…: notes how long it takes, and how long 500 puts a second wait meanwhile.
beside_writer() {
  local row=$1 begin ticks writer what value; shift
  drive_evenly paced "$work/writing" >"$work/paced" &
  writer=$!
  until [ -e "$work/writing" ]; do kill -0 $writer; sleep 0.05; done
  begin=$(date +%s%N) ticks=$(machine_ticks)
  "$@" >/dev/null
  note "$name" "$row: took ms" $((($(date +%s%N) - begin) / 1000000))
  note "$name" "$row: CPU stolen by the hypervisor, %" "$(stolen_since "$ticks")"
  rm "$work/writing"; wait $writer
  while read -r what value; do note "$name" "$row: puts, $what" "$value"; done <"$work/paced"
  note "$name" "$row: private MB" "$(private_mb)"
}

# cpu_for_each ROW LOAD…: for a load that prints its rate.
cpu_for_each() {
  local before rate; before=$(cpu_seconds "$pid")
  rate=$(drive "${@:2}" "$seconds" | sed 's/.* //;s/[.].*//')
  note "$name" "$1: per second ↑" "$rate"
  note "$name" "$1: server CPU µs each" "$(per_request "$before" "$(cpu_seconds "$pid")" $((rate * seconds)))"
}

# Clients of a storm are other machines: here they take only what the server and the writer leave.
storm() { chrt --idle 0 "$driver" connect "127.0.0.1:$port" "$@"; }

# What the kernel's scheduler alone costs a writer.
keep_busy() { timeout "$seconds" sha1sum /dev/zero || true; }

measure_cliff() {
  local before most rate cpu row value
  case $current in
    idle) beside_writer idle sleep "$seconds" ;;
    neighbour) beside_writer 'another program keeps one core busy' keep_busy ;;
    defrag)
      drive fill 600000 1024 >/dev/null; drive fill 300000 1024 >/dev/null; compact_all >/dev/null
      beside_writer 'defragmentation of 1.2 GB' ctl defrag ;;
    compact)
      drive fill 300000 256 >/dev/null; drive fill 300000 256 >/dev/null
      beside_writer 'compaction of 300 000 revisions' compact_all ;;
    large-values)
      drive fill 1400 500000 >/dev/null; drive fill 1400 500000 >/dev/null; sync
      beside_writer 'compaction of 700 MB in values of 500 KB' compact_all
      beside_writer 'defragmentation to 700 MB in values of 500 KB' ctl defrag ;;
    in-flight)
      most=$(most_private_mb "$driver" calls "$url" put "$seconds" 160 100); read -r rate _ value <"$work/out"
      note "$name" '16 000 puts in flight: requests/s ↑' "$rate"; note "$name" '16 000 puts in flight: refused' "$value"
      note "$name" '16 000 puts in flight: most private MB' "$most" ;;
    lists)
      drive fill 20000 1024 >/dev/null; sleep 1; before=$(private_mb)
      most=$(most_private_mb load all Range 20 1); read -r _ _ _ cpu _ <"$work/out"
      note "$name" '20 ranges of 20 000 keys: extra private MB' $((most - before)); note "$name" '20 ranges of 20 000 keys: server CPU µs each' "$cpu" ;;
    fan-out) cpu_for_each 'events to 10 000 watchers' watch 10000 ;;
    renew) cpu_for_each 'lease renewals' renew ;;
    expire)
      drive expire 100000 "${GRANT_SECONDS:-30}"
      beside_writer '100 000 leases end' until_leases_end ;;
    connections) beside_writer '10 000 clients connect, twice' storm 10000 1 ;;
    watches) beside_writer '1 000 000 watches begin, twice' storm 1000 1000 ;;
  esac
}
