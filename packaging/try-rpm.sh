#!/usr/bin/env bash
# try-rpm.sh [PACKAGES]: installs the RPM under a real systemd, takes over from a package of Go's etcd, and goes back. The machines run Debian
# with its rpm, and have no network. Needs root, debootstrap, systemd-nspawn, rpmbuild, and Debian's etcd-server and etcd-client.
#
# shellcheck disable=SC2016 # What runs inside is in single quotes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

package=$(ls "${1:-out/packages}"/etcd-*."$(uname -m)".rpm)
release=bookworm
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release

say() { printf '%s\n' "$*" >&2; }

source packaging/debian-machine.sh
source packaging/one-machine.sh

prepare() {
  make_base
  chroot "$base" apt-get install -y --no-install-recommends rpm >"$work/rpm.log" 2>&1
  rpmbuild --quiet -bb --define "_topdir $work/stand-in" --define 'programs /usr/bin' \
    --define "glibc $(rpm -qp --requires "$package" | grep GLIBC)" packaging/rpm/stand-in.spec
}

add_packages() {
  cp "$package" "$machine/ours.rpm"
  cp "$work"/stand-in/RPMS/*/etcd-3*.rpm "$machine/go.rpm"
  cp "$work"/stand-in/RPMS/*/etcd-system-*.rpm "$machine/system.rpm"
}

install() { inside rpm --force-debian --upgrade --replacepkgs /system.rpm "$@" 2>&1 && echo installed; }
version() { inside curl -s 127.0.0.1:2379/version; }

# boot_with_go NAME [SCRIPT]: a machine on which Go's etcd has a key. The script changes its set-up first.
boot_with_go() {
  boot "$1"
  install /go.rpm >/dev/null
  inside sh -ec "${2:-:}; systemctl daemon-reload; systemctl --quiet enable --now etcd; etcdctl put hello world" >/dev/null
}

check_takeover() {
  check 'ours installs as an upgrade' ^installed install /ours.rpm
  check 'runs' '"etcdserver":"3.7' version
  check 'has the data' world inside etcdctl get hello
  check 'and stays enabled' ^enabled inside systemctl is-enabled etcd
}

clean_machine() {
  say "A machine without etcd"; boot rpm-clean
  check 'installs' ^installed install /ours.rpm
  check 'starts nothing' ^inactive inside systemctl is-active etcd
  check 'init sets the service up' systemctl inside etcd init --name a --address 127.0.0.1
  check 'which writes' OK inside sh -c 'systemctl enable --now etcd; . /etc/etcd/etcdctl.env; etcdctl put hello world'
  check "to Fedora's directory" ^member inside ls /var/lib/etcd/default.etcd
  check 'removal says where the data is' 'data of etcd stays' inside rpm --force-debian --erase etcd
  check 'and leaves no process' ^0 inside pgrep -c -x etcd
  check 'comes back' ^installed install /ours.rpm
  check 'with its data and TLS' world inside sh -c 'systemctl start etcd; . /etc/etcd/etcdctl.env; etcdctl get hello'
  halt
}

takeover() {
  say "A machine with Go's etcd as it was installed"; boot_with_go rpm-takeover
  check_takeover
  inside etcdctl put ours too >/dev/null
  check "Go's package does not come back by itself" 'which is newer' install /go.rpm
  check 'but on request' ^installed install --oldpackage /go.rpm
  inside systemctl restart etcd
  check 'runs' '"etcdserver":"3.[45]' version
  check 'with our write' too inside etcdctl get ours
  halt
}

edited_settings() {
  say "A machine whose settings have only a name, and a log below /home"
  boot_with_go rpm-settings 'install -d -o etcd /home/wal; printf "ETCD_NAME=first\nETCD_WAL_DIR=/home/wal/first\n" >/etc/etcd/etcd.conf'
  check_takeover
  halt
}

edited_unit() {
  say "A machine whose packaged unit was edited"
  boot_with_go rpm-unit 'sed -i "s|^ExecStart.*|& --data-dir mine|; /^EnvironmentFile/d" /usr/lib/systemd/system/etcd.service'
  check_takeover
  install --oldpackage /go.rpm >/dev/null
  check "Go's etcd finds the data again" world inside sh -c 'systemctl restart etcd; etcdctl get hello'
  halt
}

drop_in() {
  say "A machine whose drop-in has the flags"
  boot_with_go rpm-drop-in 'mkdir /etc/systemd/system/etcd.service.d; cd /etc/systemd/system/etcd.service.d
    printf "[Service]\nEnvironmentFile=\nExecStart=\nExecStart=/usr/bin/etcd --data-dir mine\n" >own.conf'
  check_takeover
  halt
}

other_user() {
  say "A machine whose own unit has another user"
  boot_with_go rpm-user 'useradd other; chown other: /var/lib/etcd
    sed s/User=etcd/User=other/ /usr/lib/systemd/system/etcd.service >/etc/systemd/system/etcd.service'
  check_takeover
  halt
}

config_file() {
  say "A machine whose config file has only a name"
  boot_with_go rpm-config 'echo "name: first" >/etc/etcd/etcd.yaml; echo ETCD_CONFIG_FILE=/etc/etcd/etcd.yaml >/etc/etcd/etcd.conf'
  check_takeover
  halt
}

other_layout() {
  say "A machine whose package has another layout"; boot_with_go rpm-layout 'rm /etc/etcd/etcd.conf'
  check 'is refused' 'cannot replace it' install /ours.rpm
  inside systemctl restart etcd
  check "and keeps Go's etcd" '"etcdserver":"3.[45]' version
  halt
}

forgotten_store() {
  say "A machine whose settings do not lead to its data"; boot_with_go rpm-forgotten
  inside sh -c 'echo ETCD_DATA_DIR=/var/lib/etcd/new >>/etc/etcd/etcd.conf'
  check 'is told' 'would begin an empty store' install /ours.rpm
  check 'keeps serving' world inside etcdctl get hello
  check 'and would not start after a reboot' ^disabled inside systemctl is-enabled etcd
  halt
}

prepare
for part in ${PARTS:-clean_machine takeover edited_settings edited_unit drop_in other_user config_file other_layout forgotten_store}; do
  $part
done
say "$passed right, $failed wrong"
[ "$failed" -eq 0 ]
