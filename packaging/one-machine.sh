# shellcheck shell=bash disable=SC2154
# For the trials that boot one machine at a time and count their checks. They set work and base, and define say and add_packages.
passed=0 failed=0 machine='' leader=''

# boot NAME: a fresh machine with loopback alone. The trial's add_packages puts files into it first.
boot() {
  machine=$work/$1
  rm -rf "$machine"; cp -a "$base" "$machine"
  add_packages
  systemd-nspawn --quiet --directory="$machine" --boot --private-network --register=no --keep-unit --machine="try-$1" >"$work/$1.log" 2>&1 </dev/null &
  container=$!
  trap 'kill $container 2>/dev/null || true' EXIT
  local _
  for _ in $(seq 100); do
    leader=$(pgrep -P "$container" | head -n 1) || true
    if [ -n "$leader" ] && inside systemctl is-active -q multi-user.target 2>/dev/null; then return; fi
    sleep 0.3
  done
  say "$1 did not start:"; tail "$work/$1.log"; exit 1
}

inside() { nsenter -t "$leader" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive LC_ALL=C ETCDCTL_API="${api:-3}" "$@"; }
halt() { inside systemctl poweroff 2>/dev/null || true; wait "$container" || true; rm -rf "$machine"; }

# check WHAT PATTERN COMMAND …: the output has the pattern.
check() {
  local what=$1 pattern=$2 output; shift 2
  output=$("$@" 2>&1) || true
  if grep -qE -- "$pattern" <<<"$output"; then passed=$((passed + 1)); say "  right: $what"
  else failed=$((failed + 1)); say "  WRONG: $what; wanted $pattern, got:"; tail -n 15 <<<"$output" >&2; fi
}
