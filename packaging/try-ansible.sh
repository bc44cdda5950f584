#!/usr/bin/env bash
# try-ansible.sh [PACKAGES]: runs packaging/ansible on three machines under a real systemd, while a client writes. It builds the cluster,
# repeats the run, upgrades, and replaces the first machine. With INTERRUPT=1 it kills the playbook after every change, and repeats it.
# It needs what try-packages.sh needs, and ansible-core. Everything runs in a network namespace of its own.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=$(realpath "${1:-out/packages}") playbook=$PWD/packaging/ansible/etcd.yml release=bookworm
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release
writer=''

say() { printf '%s\n' "$*" >&2; }
fail() { say "failed: $*"; tail -n 40 run.log >&2; exit 1; }

source packaging/debian-machine.sh
source packaging/debian-site.sh
make_base
if [ ! -e "$base-python/debs/python" ]; then
  rm -rf "$base-python"; cp -a "$base" "$base-python"
  chroot "$base-python" apt-get install -y --no-install-recommends python3 >>"$work/debootstrap.log" 2>&1
  touch "$base-python/debs/python"
fi
if [ -z "${IN_OWN_NETWORK:-}" ]; then exec env -i IN_OWN_NETWORK=1 PATH="$PATH" TMPDIR="${TMPDIR:-/tmp}" INTERRUPT="${INTERRUPT:-}" \
  LC_ALL=C.UTF-8 unshare --net packaging/try-ansible.sh "$packages"; fi

on() { ./connect "$1" "$2"; }
as_root() { on "$1" ". /etc/etcd/etcdctl.env && etcdctl --command-timeout=30s $2"; }
on_all() { local name; for name in a b c; do on $name "$1"; done; }
cluster_id() { as_root "$1" 'member list -w fields' | grep ClusterID; }
processes() { on_all 'systemctl show --property=InvocationID etcd'; }

# boot NAME: a fresh machine without etcd.
boot() { boot_copy "$base-python" "$1"; }

finish() {
  if [ -n "$writer" ]; then kill "$writer" || true; fi
  destroy "${!init_pids[@]}"
}

write_inventory() {
  # This stands in for ssh, whose last two arguments are the machine and the command.
  cat >connect <<END
#!/bin/sh
shift \$((\$# - 2))
read -r pid <"$PWD/\$1.pid" || exit 255
exec nsenter -t "\$pid" -a env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "\$2"
END
  chmod +x connect
  sed 's/ ansible_host=[^ ]*//' "${playbook%/*}/inventory.ini" - >inventory.ini <<END
[etcd:vars]
ansible_ssh_executable=$PWD/connect
ansible_ssh_transfer_method=piped
ansible_become=false
ansible_python_interpreter=/usr/bin/python3
etcd_files=["$PWD/encryption.key"]
etcd_init_flags=["--encryption-key", "file:/etc/etcd/encryption.key", "--seal-keys"]
etcd_settings={"ETCD_AUDIT_LOG_MODE": "blocking-strict"}
END
  openssl rand -hex 32 >encryption.key
}

# The same programs under a higher version.
make_packages() {
  cp "$packages"/etcd_*_"$(dpkg --print-architecture)".deb old.deb
  dpkg-deb --raw-extract old.deb tree
  sed -i 's/^Version: .*/&.1/' tree/DEBIAN/control
  dpkg-deb -Znone --build tree new.deb >/dev/null
}

# play PACKAGE ARGUMENT…: one run. If "interrupts" is set, it is killed after the first change that is not yet listed in the file "changes".
play() {
  local pid line task='' status=0
  rm -f output; mkfifo output
  setsid ansible-playbook -vvv -i inventory.ini "$playbook" -e "etcd_package=$PWD/$1" "${@:2}" >output 2>&1 </dev/null &
  pid=$!
  while IFS= read -r line; do
    printf '%s\n' "$line"
    if [[ $line == 'TASK ['* ]]; then task=${line%% \**}; fi
    if [[ -n ${interrupts:-} && $line == 'changed: ['* ]] && ! grep -qxF "$task ${line%% =>*}" changes; then
      echo "$task ${line%% =>*}" >>changes
      kill -KILL -- -$pid || true
    fi
  done <output >run.log 2>&1
  wait $pid 2>>run.log || status=$?
  if grep -q etcd1- run.log; then fail "the playbook has printed a token"; fi
  return $status
}

# converge TITLE PACKAGE ARGUMENT…: repeats the playbook until a run is not killed.
converge() {
  local interrupts=$INTERRUPT killed=137 kills=0 began=$SECONDS name
  : >changes
  until play "${@:2}"; do [ $? -eq $killed ] || fail "$1"; kills=$((kills + 1)); done
  [ "$(as_root a 'member list' | cut -d, -f2,3,6 | sort | xargs)" = 'started, a, false started, b, false started, c, false' ] ||
    fail "$1: the cluster does not have exactly three voters"
  for name in a b c; do [ "$(cluster_id $name)" = "${cluster:=$(cluster_id a)}" ] || fail "$1: $name is in another cluster"; done
  [ -z "$(as_root a 'invitation list')" ] || fail "$1: an invitation is still open"
  # Ansible logs the arguments of its commands in the journal.
  if on_all 'journalctl --all; grep -rs etcd1- /root /tmp /var/log/etcd /etc/etcd; true' | grep etcd1-; then fail "$1: a token leaked"; fi
  echo "$1: $((SECONDS - began)) s, $kills interruptions"
}

# refuses TEXT PACKAGE ARGUMENT…: the run fails with that text, and changes nothing.
refuses() {
  if play "${@:2}" || ! grep -qF -e "$1" run.log || grep -q '^changed:' run.log; then fail "the playbook did not stop with: $1"; fi
}

# Like any client with several endpoints, it tries the next one when a member is down.
write_forever() {
  local count=0 number
  while sleep 0.5; do
    count=$((count + 1))
    for number in 1 2 3; do
      if curl -sf --connect-timeout 2 --max-time 15 --cacert app/ca.pem --cert app/client.pem --key app/client-key.pem -o /dev/null \
        -d "{\"key\": \"$(printf /app/%d $count | base64)\"}" "https://$net.$number:2379/v3/kv/put"; then
        echo /app/$count >>acknowledged
        continue 2
      fi
    done
    echo /app/$count >>rejected
  done
}

rm -rf "$work/ansible"; mkdir "$work/ansible"; cd "$work/ansible"
export HOME=$PWD
trap finish EXIT
make_bridge
write_inventory
make_packages
for name in a b c; do boot $name; done

refuses 'No machine is a member' old.deb
converge built old.deb -e etcd_new_cluster=true
as_root c 'encryption status --wait' >run.log || fail "the members do not encrypt"
on c 'grep -q blocking-strict /etc/etcd/etcd.conf' || fail "a setting is missing"
as_root a 'client add app --prefix /app/ --out /root/app --allow-plain-key' >/dev/null
cp -r a/root/app .
write_forever & writer=$!

before=$(processes)
INTERRUPT='' converge repeated old.deb -e etcd_new_cluster=true
if [ "$(grep -c ' changed=0 ' run.log)" != 3 ] || [ "$(processes)" != "$before" ]; then fail "the second run has changed something"; fi

# This is what an upgrade leaves if dpkg is killed half-way.
if [ -n "$INTERRUPT" ]; then cp new.deb b/debs/; on b 'dpkg --unpack /debs/new.deb' >/dev/null; fi
converge upgraded new.deb
[ "$(on_all 'dpkg-query --show etcd' | cut -f2 | uniq)" = "$(dpkg-deb --field new.deb Version)" ] || fail "a machine has the old version"
if processes | grep -xF "$before"; then fail "a member was not restarted"; fi
[ ! -e rejected ] || fail "writes failed during the upgrade: $(xargs <rejected)"

destroy a
boot a
refuses 'without --limit' new.deb -e etcd_new_cluster=true --limit a
mkdir unreachable; mv b.pid c.pid unreachable
refuses UNREACHABLE new.deb -e etcd_new_cluster=true
mv unreachable/* .
on a "mkdir /etc/etcd && echo ETCD_INITIAL_CLUSTER=x=http://$net.1:2380 >/etc/etcd/etcd.conf"
refuses 'neither etcd init nor etcd join' new.deb

# Somebody creates another cluster there by hand, with a folder for its log that only root may write.
cp new.deb a/var/cache/etcd-package.deb
on a "rm /etc/etcd/etcd.conf && dpkg -i /var/cache/etcd-package.deb && mkdir /srv/wal && echo ETCD_WAL_DIR=/srv/wal >/etc/etcd/etcd.conf &&
  etcd init --name a --address $net.1" >run.log 2>&1 || fail "etcd init"
refuses 'other machines are already members' new.deb
on a 'systemctl start etcd && ls /srv/wal/*.wal' >run.log 2>&1 || fail "the log is not in the prepared folder"
refuses 'members of different clusters' new.deb

destroy a
boot a
converge replaced new.deb -e etcd_new_cluster=true

kill $writer; writer=''
as_root a 'get --prefix /app/ --keys-only' >stored
if [ ! -s acknowledged ] || grep -vxFf stored acknowledged; then fail "acknowledged writes are missing"; fi
touch rejected
echo "$(wc -l <acknowledged) writes acknowledged, $(wc -l <rejected) failed, none lost"
