# Sourced by `cluster`, `everyday`, `kubernetes` and `large`, after members.sh: starts and stops the members of one cluster, in the folder $work.
# shellcheck shell=bash

work=$(mktemp -d)
pids=() clients=() peers=() groups=()
trap '[ $? = 0 ] || tail -n 5 "$work"/log* >&2 || true; stop TERM; rm -rf "$work"; [ ${#groups[@]} = 0 ] || rmdir "${groups[@]}"' EXIT

# limit_memory COUNT GIGABYTES: for each of so many members. Needs root, and makes cgroups below $CGROUP or this shell's.
limit_memory() {
  local i parent limit=memory.max
  parent=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)
  if [ -d /sys/fs/cgroup/memory ]; then
    parent=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup) limit=memory.limit_in_bytes
  fi
  for ((i = 0; i < $1; i++)); do
    groups[i]=${CGROUP:-$parent}/etcd-$$-$i
    mkdir "${groups[i]}"
    awk -v gigabytes="$2" 'BEGIN { printf "%.0f", gigabytes * 1e9 }' >"${groups[i]}/$limit" ||
      { echo "${0##*/}: ${groups[i]} cannot get a memory limit; name a cgroup that has the memory controller in CGROUP" >&2; exit 1; }
  done
}

# within_limit N COMMAND…: in a subshell, which becomes the command.
within_limit() {
  [ -z "${groups[$1]:-}" ] || echo "$BASHPID" >"${groups[$1]}/cgroup.procs"
  exec "${@:2}"
}

# stop SIGNAL
stop() {
  local pid
  for pid in ${pids[@]+"${pids[@]}"}; do kill -s "$1" "$pid" || true; done
  for pid in ${pids[@]+"${pids[@]}"}; do wait "$pid" || true; done
  pids=()
} 2>/dev/null

# launch N STATE: starts member N of $members; sets pids[N].
launch() {
  within_limit "$1" "$program" --data-dir "$work/member$1" --name "m$1" \
    --quota-backend-bytes 8589934592 --log-level error ${flags[@]+"${flags[@]}"} \
    --listen-client-urls "http://127.0.0.1:${clients[$1]}" --advertise-client-urls "http://127.0.0.1:${clients[$1]}" \
    --listen-peer-urls "http://127.0.0.1:${peers[$1]}" --initial-advertise-peer-urls "http://127.0.0.1:${peers[$1]}" \
    --initial-cluster "$members" --initial-cluster-state "$2" >>"$work/log$1" 2>&1 &
  pids[$1]=$!
}

# await_health N [SECONDS]
await_health() {
  local deadline=$((SECONDS + ${2:-60}))
  until curl -fs "http://127.0.0.1:${clients[$1]}/health" 2>/dev/null | grep -q '"true"'; do
    if [ $SECONDS -ge $deadline ] || ! kill -0 "${pids[$1]}"; then
      cat "$work/log$1" >&2
      echo "${0##*/}: member $1 does not serve" >&2
      exit 1
    fi
    sleep 0.02
  done
}

# start COUNT PROGRAM [flag …]: a new cluster.
start() {
  local i
  program=$2 flags=("${@:3}") members=
  rm -rf "$work"/member*
  for ((i = 0; i < $1; i++)); do
    clients[i]=$(free_port) peers[i]=$(free_port)
    members+="${members:+,}m$i=http://127.0.0.1:${peers[i]}"
  done
  for ((i = 0; i < $1; i++)); do launch "$i" new; done
  for ((i = 0; i < $1; i++)); do await_health "$i"; done
}

endpoint() { echo "127.0.0.1:${clients[$1]}"; }

# leader: its number among three members.
leader() { "${driver:?}" leader "$(endpoint 0),$(endpoint 1),$(endpoint 2)" | sed 's/leader //; s/\..*//'; }
