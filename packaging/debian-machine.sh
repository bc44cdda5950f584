# shellcheck shell=bash disable=SC2016,SC2154
# For the scripts that try the packages under a real systemd. They set work, base and release, and define say.

# A machine to copy, with Debian's etcd in /debs. apt says where this machine gets its packages.
make_base() {
  if [ -e "$base/debs/done" ]; then return; fi
  local mirror; mirror=$(packaging/debian-archives.sh | sed -n 1p)
  rm -rf "$base"; mkdir -p "$work"
  say "making a Debian $release in $base"
  debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,init-system-helpers,adduser,curl,openssl,procps "$release" "$base" "$mirror" >"$work/debootstrap.log"
  echo '127.0.0.1 localhost' >"$base/etc/hosts"
  mkdir -p "$base/debs"
  chroot "$base" sh -c 'apt-get update -q && cd /debs && apt-get download etcd-server etcd-client && mv etcd-server_* etcd-server.deb && mv etcd-client_* etcd-client.deb && apt-get install -y --no-install-recommends libstdc++6' >>"$work/debootstrap.log" 2>&1
  touch "$base/debs/done"
}
