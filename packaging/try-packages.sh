#!/usr/bin/env bash
# try-packages.sh [PACKAGES [RELEASE]]: installs the package from out/packages in fresh Debian machines (bookworm, trixie, bullseye) and takes over
# from Debian's etcd and back. Needs root, debootstrap and systemd-nspawn. The machines have no network.
#
# shellcheck disable=SC2016 # What runs inside is in single quotes.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

packages=${1:-out/packages}
release=${2:-bookworm}
work=${TMPDIR:-/tmp}/etcd-try-packages
base=$work/$release

say() { printf '%s\n' "$*" >&2; }

source packaging/debian-machine.sh
source packaging/one-machine.sh

add_packages() { cp "$packages"/etcd_*_"$(dpkg --print-architecture)".deb "$machine/debs/etcd.deb"; }
install() { inside sh -c 'cd /debs && apt-get install -y --allow-downgrades --reinstall "$@" 2>&1' sh "$@"; }

clean_machine() {
  say "A machine without etcd"; boot clean
  check 'installs, and says that it needs a restart for new settings' 'use .systemctl restart etcd' install ./etcd.deb
  check 'serves' '^active' inside systemctl is-active etcd
  check 'writes' OK inside etcdctl put hello world
  inside sh -c 'echo ETCD_LOG_LEVEL=warn >>/etc/default/etcd'
  check 'a second installation' 'Setting up etcd' install ./etcd.deb
  check 'keeps the data' world inside etcdctl get hello
  check 'and edited settings' '^ETCD_LOG_LEVEL=warn' inside cat /etc/default/etcd
  check 'removal while it runs says where the data is' 'data of etcd stays in /var/lib/etcd' inside apt-get remove -y etcd
  check 'and leaves no process' '^0' inside sh -c 'pgrep -c -x etcd'
  check 'purging leaves the data' 'data of etcd stays' inside apt-get purge -y etcd
  check 'comes back' 'Setting up etcd' install ./etcd.deb
  check 'with the data' world inside etcdctl get hello
  halt
}

takeover() {
  say "A machine with Debian's etcd, its settings edited"; boot takeover
  install ./etcd-server.deb ./etcd-client.deb >/dev/null
  inside sh -c 'printf "ETCD_NAME=first\nETCD_ENABLE_V2=true\nETCD_DATA_DIR=/srv/store\n" >>/etc/default/etcd; install -d -o etcd -m 700 /srv/store; systemctl restart etcd'
  local old; old=$(inside sh -c 'etcd --version | head -n 1')
  check "$old writes v3" OK inside etcdctl put three 3
  api=2 check "$old writes v2" 2 inside etcdctl set /two 2
  check 'ours installs without a question' 'Setting up etcd' install ./etcd.deb
  check 'runs' '"etcdserver":"3.7' inside curl -s 127.0.0.1:2379/version
  check 'has the v3 key' '^3$' inside etcdctl get three
  api=2 check 'has the v2 key' '^2$' inside etcdctl get /two
  check 'has the settings' '^ETCD_NAME=first' inside cat /etc/default/etcd
  check 'writes' OK inside etcdctl put ours 4
  check "purging Debian's package" 'Purging' inside apt-get purge -y etcd-server
  check 'leaves data, settings and unit' '^3 3$' inside sh -c 'echo $(etcdctl get three --print-value-only) $(ls /srv/store/member/snap/db /etc/default/etcd /lib/systemd/system/etcd.service | wc -l)'
  check 'and the service enabled' '^enabled' inside systemctl is-enabled etcd
  check "Debian's takes over again" 'Setting up etcd-server' install ./etcd-server.deb ./etcd-client.deb
  check 'runs' "${old##* }" inside curl -s 127.0.0.1:2379/version
  check 'has the keys of both' '^3 4$' inside sh -c 'echo $(etcdctl get three --print-value-only) $(etcdctl get ours --print-value-only)'
  api=2 check 'has the v2 key' '^2$' inside etcdctl get /two
  check 'has the settings' '^ETCD_NAME=first' inside cat /etc/default/etcd
  check 'purging ours' 'Purging|not installed' inside apt-get purge -y etcd
  check "leaves Debian's running" '^3$' inside etcdctl get three
  halt
}

edited_unit() {
  say "A machine on which the unit of Debian's etcd was edited in place"; boot edited
  install ./etcd-server.deb ./etcd-client.deb >/dev/null
  inside sh -c 'install -d -o etcd -m 700 /srv/store
    sed -i "/ETCD_DATA_DIR/d; s|^ExecStart=.*|& --data-dir /srv/store|" /lib/systemd/system/etcd.service
    systemctl daemon-reload; systemctl restart etcd; etcdctl put hello world' >/dev/null
  check 'is told' 'last ran with --data-dir' install ./etcd.deb
  check 'and serves no other store' '^inactive disabled' inside sh -c 'echo $(systemctl is-active etcd; systemctl is-enabled etcd)'
  inside sh -c 'echo DAEMON_ARGS=--data-dir=/srv/store >>/etc/default/etcd; systemctl enable --now etcd' >/dev/null 2>&1
  check 'the fix serves the old one' world inside etcdctl get hello
  halt
}

hardened_unit() {
  say "A machine whose unit kills for more system calls than ours forbids"; boot hardened
  install ./etcd.deb >/dev/null
  inside sh -c 'cd /etc/systemd/system; mkdir etcd.service.d; chgrp -R root /var/lib/etcd/default
    printf "[Service]\nSystemCallErrorNumber=\nSystemCallFilter=~@privileged @resources\n" >etcd.service.d/own.conf
    systemctl daemon-reload; systemctl restart etcd' || true
  check "rewrites a database of root's group" Finished inside etcdctl defrag
  halt
}

drop_ins() {
  say "A machine on which Debian's etcd runs as root, by a drop-in"; boot drop-ins
  install ./etcd-server.deb ./etcd-client.deb >/dev/null
  inside sh -c 'cd /etc/systemd/system; mkdir etcd.service.d; install -d -o etcd -m 700 /var/lib/etcd/prod; chmod 750 /var/lib/etcd
    printf "[Service]\nUser=root\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/prod\n" >etcd.service.d/override.conf
    systemctl daemon-reload; systemctl restart etcd; etcdctl put hello world; rm -r /var/lib/etcd/default' >/dev/null
  check 'is told' 'keeps its capabilities' install ./etcd.deb
  check 'serves the same store' world inside etcdctl get hello
  check 'which keeps its owner and mode' '^etcd 750' inside stat -c '%U %a' /var/lib/etcd
  check 'passes the check' 'Found no problem' inside etcd check
  inside rm /etc/systemd/system/etcd.service.d/00-former-rights.conf
  check 'and fails it without its capabilities' 'cannot access data directory' inside etcd check
  check 'which changes no owner' '^etcd 750' inside stat -c '%U %a' /var/lib/etcd
  halt
}

lost_key() {
  say "A machine whose key is a credential, and gets lost"; boot lost-key
  install ./etcd.deb >/dev/null
  inside sh -c 'cd /etc/systemd/system; mkdir etcd.service.d; openssl rand -hex 32 >/root/key
    printf "[Service]\nLoadCredential=key:/root/key\n" >etcd.service.d/own.conf; echo ETCD_ENCRYPTION_KEY=file:%d/key >>/etc/default/etcd
    systemctl daemon-reload; systemctl restart etcd; etcdctl put hello world' >/dev/null
  check 'passes the check' 'Found no problem' inside etcd check
  inside rm /root/key
  check 'an installation names the missing key' 'cannot set up the credentials' install ./etcd.deb
  inside sh -c 'openssl rand -hex 32 >/root/key'
  check 'or the wrong one' 'wrong encryption key' install ./etcd.deb
  check 'and leaves the member running' world inside etcdctl get hello
  halt
}

pasted_lines() {
  say "A machine whose drop-in was pasted from a guide"; boot pasted
  install ./etcd.deb >/dev/null; inside etcdctl put hello world >/dev/null
  inside mkdir /etc/systemd/system/etcd.service.d
  paste() { inside sh -c 'printf "[Service]\nExecStart=\n$0\n" >/etc/systemd/system/etcd.service.d/own.conf' "$1"; }
  paste '# \263\311\nExecStart=/usr/bin/etcd \\\n  "--wal-dir=" --log-level=warn $DAEMON_ARGS'
  check 'a comment in GBK does not matter' 'Found no (other )?problem' inside etcd check
  paste 'ExecStart=/usr/bin/etcd\n  --client-cert-auth=true'
  check 'a missing backslash is named' 'problem.*line 4.*lack client-cert-auth' inside etcd check
  paste 'ExecStart=/usr/bin/etcd \\ \n  --log-level=warn'
  check 'a blank after a backslash' 'old program keeps running' install ./etcd.deb
  check 'leaves the member running' world inside etcdctl get hello
  paste 'ExecStart=/usr/bin/etcd\nGroup=missing'
  check 'so does a group that is missing' 'cannot set up the group' install ./etcd.deb
  paste 'ExecStart=/usr/bin/etcd\nWorkingDirectory=/missing'
  check 'or a working directory' 'old program keeps running' install ./etcd.deb
  paste 'ExecStart=/bin/sh -c /usr/bin/etcd'
  check 'or a shell without exec' 'write exec' install ./etcd.deb
  paste 'ExecStart=/usr/bin/etcd\nExecStartPre=/bin/mkdir /run/own'
  check 'and a new command' 'own.conf has changed.*ExecStartPre=' install ./etcd.deb
  check 'which would have failed' world inside etcdctl get hello
  inside systemctl stop etcd
  check 'a failed start gives its own reason' 'mkdir: cannot create' install ./etcd.deb
  halt
}

refusals() {
  say "Machines on which it must not start"; boot refusals
  install ./etcd.deb >/dev/null; inside etcdctl put old store >/dev/null
  inside apt-get purge -y etcd >/dev/null 2>&1
  inside mv /var/lib/etcd/default /var/lib/etcd/node1.etcd
  check 'an empty store beside another' 'etcd/node1.etcd' install ./etcd.deb
  check 'is not begun' '^inactive' inside systemctl is-active etcd
  check 'nor written' '^node1.etcd$' inside ls /var/lib/etcd
  inside sh -c 'echo ETCD_DATA_DIR=/var/lib/etcd/node1.etcd >>/etc/default/etcd; systemctl enable --now etcd' >/dev/null 2>&1
  check 'the cure, as printed, serves the old one' store inside etcdctl get old
  inside apt-get remove -y etcd >/dev/null 2>&1
  inside sh -c 'setsid perl -MIO::Socket::INET -e "\$s = IO::Socket::INET->new(Listen => 1, ReuseAddr => 1, LocalAddr => q(127.0.0.1:2379)) or die; sleep 600" >/dev/null 2>&1 &'
  check 'a port in use' '2379.*in use' install ./etcd.deb
  check 'ends well all the same' '^ii' inside dpkg -l etcd
  inside sh -c 'kill $(pgrep -x perl)'; sleep 8
  check 'and it starts when the port is free' store inside etcdctl get old
  inside apt-get remove -y etcd >/dev/null 2>&1
  # A directory of a later Go release has no checksums. With them, this edit would be reported as damage.
  inside find /var/lib/etcd/node1.etcd -name checksums -delete
  inside sh -c 'cd /var/lib/etcd/node1.etcd && sed -i "s/storageVersion3\.7/storageVersion3.9/g" member/snap/db && sha256sum "$PWD"/member/snap/db "$PWD"/member/wal/*.wal >/debs/sums'
  check 'data of a newer version' '3\.9\.0.* is not supported' install ./etcd.deb
  check 'is left as it is' '^same' inside sh -c 'sha256sum --quiet -c /debs/sums && echo same'
  inside sh -c 'echo ETCD_HEARTBEAT_INTERVAL=soon >>/etc/default/etcd'
  check 'a wrong setting is named' 'ETCD_HEARTBEAT_INTERVAL' install ./etcd.deb
  halt
}

tarball() {
  say "A machine with the tarball"; boot tarball
  cp "$packages"/etcd-*-"$(dpkg --print-architecture)".tar.gz "$machine/debs/etcd.tar.gz"
  check 'installs' 'Installed in /usr/local' inside sh -c 'cd /debs && tar -xzf etcd.tar.gz && etcd-*/install.sh --prefix /usr/local | tee said'
  inside sh -c 'sed "1,/as root/d" /debs/said | sh' 2>/dev/null || true
  check 'the commands that it prints start the service' '^active' inside systemctl is-active etcd
  check 'writes' OK inside /usr/local/bin/etcdctl put hello world
  check 'the cfssl programs work together' '"common_name": "tried"' inside sh -c \
    'PATH=/usr/local/bin; cd /debs && echo "{\"CN\":\"tried\"}" | cfssl gencert -initca - | cfssljson -bare ca && cfssl-certinfo -cert ca.pem'
  inside sh -c 'rm /usr/lib/*/libssl.so.*; systemctl restart etcd'
  check 'serves without OpenSSL' world inside /usr/local/bin/etcdctl get hello
  check 'and names it when TLS is asked for' libssl inside timeout 20 /usr/local/bin/etcd --data-dir /debs/tls --auto-tls \
    --listen-client-urls https://127.0.0.1:3379 --advertise-client-urls https://127.0.0.1:3379 --listen-peer-urls http://127.0.0.1:3380
  check 'removal' 'Data stays' inside sh -c 'systemctl disable --now etcd; /debs/etcd-*/install.sh --remove'
  check 'leaves data alone' '^member$' inside sh -c 'ls /usr/local/bin; ls /var/lib/etcd/default'
  halt
}

tarball_and_back() {
  say "A machine that goes from Debian's etcd to the tarball and back"; boot back
  cp "$packages"/etcd-*-"$(dpkg --print-architecture)".tar.gz "$machine/debs/etcd.tar.gz"
  install ./etcd-server.deb ./etcd-client.deb >/dev/null; inside etcdctl put hello world >/dev/null
  inside sh -c 'chgrp backup /var/lib/etcd && chmod 750 /var/lib/etcd'
  inside sh -c 'cd /debs && tar -xzf etcd.tar.gz && etcd-*/install.sh && systemctl daemon-reload && systemctl restart etcd' >/dev/null
  check 'the data keeps its group and mode' '^backup 750' inside stat -c '%G %a' /var/lib/etcd
  check 'ours runs' '"etcdserver":"3.7' inside curl -s 127.0.0.1:2379/version
  inside systemctl daemon-reload; sleep 70
  check 'and feeds the watchdog' '^NRestarts=0' inside systemctl show -p NRestarts etcd
  inside systemctl kill --signal=STOP etcd; sleep 100
  check 'which restarts it when it hangs' 'Watchdog timeout' inside journalctl -u etcd
  inside sh -c 'systemctl stop etcd && install /usr/bin/etcd /usr/local/bin/etcd && systemctl start etcd'; sleep 70
  check "Go's program keeps running under our unit" '^NRestarts=0' inside systemctl show -p NRestarts etcd
  check 'with the data' world inside etcdctl get hello
  inside sh -c 'systemctl disable --now etcd && /debs/etcd-*/install.sh --remove && systemctl daemon-reload && systemctl enable --now etcd' >&2
  check "Debian's unit takes over again" 'path=/usr/bin/etcd' inside systemctl show -p ExecStart etcd
  check 'with the data' world inside etcdctl get hello
  halt
}

make_base
for part in ${PARTS:-clean_machine takeover edited_unit hardened_unit drop_ins lost_key pasted_lines refusals tarball tarball_and_back}; do $part; done
say "$passed right, $failed wrong"
[ $failed -eq 0 ]
