# shellcheck shell=bash
# Several machines under a real systemd, on one bridge. The caller runs in a network namespace of its own, and defines say. Each machine
# is a folder in the current directory. The caller has the address $host.
net=192.0.2
host=$net.100
declare -A numbers=([a]=1 [b]=2 [c]=3 [spare]=4) containers init_pids
mounts=() # More flags for systemd-nspawn, in which FOLDER stands for the machine's folder.

make_bridge() {
  ip link set lo up
  ip link add site address 02:00:00:00:00:64 up type bridge
  ip address add $host/24 dev site
}

# A member holds up multi-user.target until it has a quorum, so this asks for an earlier unit.
has_started() {
  init_pids[$1]=$(pgrep -P "${containers[$1]}" -x systemd) && nsenter -t "${init_pids[$1]}" -a systemctl is-active systemd-user-sessions
}

# boot_copy BASE NAME [CGROUP]: boots a copy of that folder.
boot_copy() {
  cp -a "$1" "$2"
  power_on "$2" "${3:-}"
}

# power_on NAME [CGROUP]: boots that machine, and writes the pid of its systemd to NAME.pid.
power_on() {
  local name=$1 link=v$RANDOM limit=$((SECONDS + 240)) group
  (
    for group in $(groups_of "$name") ${2:-}; do mkdir -p "$group"; echo $BASHPID >"$group/cgroup.procs"; done
    exec systemd-nspawn --quiet --directory="$name" --boot --private-network --register=no --keep-unit --machine="trial-$$-$name" \
      "${mounts[@]/FOLDER/$PWD/$name}"
  ) >>"$name.log" 2>&1 </dev/null &
  containers[$name]=$!
  until has_started "$name" >/dev/null 2>&1; do
    if [ $SECONDS -gt $limit ]; then say "$name does not boot"; tail "$name.log" >&2; exit 1; fi
    sleep 0.2
  done
  echo "${init_pids[$name]}" >"$name.pid"
  ip link add $link master site up type veth peer eth0 address "02:00:00:00:00:0${numbers[$name]}" netns "${init_pids[$name]}"
  nsenter -t "${init_pids[$name]}" -n sh -c "ip address add $net.${numbers[$name]}/24 dev eth0 && ip link set eth0 up"
}

# groups_of NAME: the machine's own cgroups. In shared ones, each systemd would take the services of the other machines for its own.
groups_of() {
  local tree own
  while IFS=: read -r _ tree own; do
    case $tree in
      name=systemd) tree=$(findmnt -nfo TARGET -t cgroup -O name=systemd) ;;
      '') tree=$(findmnt -nfo TARGET -t cgroup2) ;;
      *) continue ;;
    esac
    if [ -n "$tree" ]; then echo "$tree${own%/}/trial${PWD//[^a-z0-9]/-}-$1"; fi
  done </proc/self/cgroup
}

# power_off NAME…: shuts them down in the orderly way.
power_off() {
  local name
  for name in "$@"; do kill -RTMIN+4 "${init_pids[$name]}"; done
  for name in "$@"; do await_end "$name"; done
}

# cut_power NAME…: ends them at the same moment.
cut_power() {
  local name
  for name in "$@"; do kill -KILL "${init_pids[$name]}"; done
  for name in "$@"; do await_end "$name"; done
}

# destroy NAME…: cuts their power, and deletes their disks.
destroy() {
  cut_power "$@"
  rm -rf "$@"
}

await_end() {
  local group
  wait "${containers[$1]}" || true
  for group in $(groups_of "$1"); do find "$group" -type d -delete || true; done
  rm -f "$1.pid"; unset "init_pids[$1]"
}
