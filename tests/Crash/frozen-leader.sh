#!/usr/bin/env bash
# frozen-leader.sh ETCD ETCDCTL [ROUNDS]: shows whether a leader that was frozen revokes a lease which its successor has just renewed.
# It needs only these two programs, so with Go's it involves no code of this repository. A round takes about 7 s.
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: $0 ETCD ETCDCTL [ROUNDS]" >&2; exit 2; }
etcd=$1 etcdctl=$2 rounds=${3:-30} ttl=4 revoked=0 pids=()
host=127.78.$(($$ / 250 % 250)).$(($$ % 250 + 1)) work=$(mktemp -d)
trap '{ kill -KILL "${pids[@]}"; wait; } 2>/dev/null; rm -rf "$work"' EXIT

ask() { "$etcdctl" --endpoints "$host:2379$1" "${@:2}"; }
now_ms() { date +%s%3N; }

for i in 0 1 2; do
  "$etcd" --name m$i --data-dir "$work/m$i" --listen-client-urls "http://$host:2379$i" --advertise-client-urls "http://$host:2379$i" \
    --listen-peer-urls "http://$host:2380$i" --initial-advertise-peer-urls "http://$host:2380$i" \
    --initial-cluster "m0=http://$host:23800,m1=http://$host:23801,m2=http://$host:23802" >"$work/m$i.log" 2>&1 &
  pids+=($!)
done

for round in $(seq "$rounds"); do
  for i in 0 1 2; do
    ask $i --command-timeout 30s get any
    if ask $i endpoint status | grep -q ', true, false,'; then leader=$i; fi
  done
  other=$(((leader + 1) % 3))
  lease=$(ask $other lease grant $ttl | cut -d' ' -f2)
  sleep 0.1
  kill -STOP "${pids[leader]}"
  sleep $ttl.5 # The new leader gives each lease its whole time to live again.
  asked=$(now_ms)
  renewal=$(ask $other lease keep-alive --once "$lease" 2>&1) || true
  kill -CONT "${pids[leader]}"
  sleep 1
  state=$(ask $other lease timetolive "$lease") elapsed=$(($(now_ms) - asked))
  if [[ $renewal == *keepalived* && $state == *expired* ]] && ((elapsed < ttl * 1000)); then
    revoked=$((revoked + 1))
    echo "round $round: $renewal; $elapsed ms later: $state"
    echo "  the former leader counts $(curl -s "http://$host:2379$leader/metrics" | grep '^etcd_debugging_server_lease_expired_total')"
  else
    ask $other lease revoke "$lease" >/dev/null || true
  fi
done
echo "$revoked of $rounds renewed leases were revoked early"
