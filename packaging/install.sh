#!/bin/sh
# install.sh [--prefix DIR] [--remove] [--check]: puts etcd and its tools below DIR (/usr/local), or takes them away. Data and settings are never touched.
# --check only tests the flags and whether DIR can be written.
set -e
# The service's user must be able to run what root installs.
umask 022
script=${0##*/}
cd "$(dirname "$0")"

fail() { echo "install.sh: $*" >&2; exit 1; }

prefix=/usr/local remove='' check=''
while [ $# -gt 0 ]; do
  case $1 in
    --prefix) [ $# -gt 1 ] || fail "--prefix needs a folder"; prefix=$2; shift 2 ;;
    --prefix=*) prefix=${1#*=}; shift ;;
    --remove) remove=1; shift ;;
    --check) check=1; shift ;;
    -h | --help) sed -n '2,3s/# //p' "$script"; exit 0 ;;
    *) fail "$1 is unknown; it takes --prefix DIR and --remove" ;;
  esac
done
[ -n "$prefix" ] || fail "--prefix needs a folder"
case $prefix in
  /*) ;;
  *) prefix=$OLDPWD/$prefix ;;
esac
prefix=${prefix%/}
unit=$prefix/lib/systemd/system/etcd.service

nearest=${prefix:-/}
while [ ! -e "$nearest" ]; do nearest=$(dirname "$nearest"); done
[ -d "$nearest" ] || fail "$prefix cannot be written: $nearest is a file; choose a folder with --prefix"
[ -w "$nearest" ] || fail "$prefix cannot be written; run this with sudo, or choose a folder of yours with --prefix"
if [ -n "$check" ]; then exit 0; fi

# @OWN_UNIT@

# unit_sum UNIT: the same for each prefix.
unit_sum() { sed -E '/^(#|Documentation=|$)/d; s|^ExecStart="[^"]*/bin/etcd"|ExecStart=/usr/bin/etcd|' "$1" | sha256sum | cut -c 1-16; }

# is_replaceable UNIT: it is as a tarball or a package has installed it. The sums are those of tarballs that kept no copy in lib/etcd.
is_replaceable() {
  case $(unit_sum "$1") in
    e575757dfc003b47 | c568ded64acecc3d | "$(unit_sum "$prefix/lib/etcd/etcd.service" 2>/dev/null)") ;;
    *) is_stock_unit "$1" ;;
  esac
}

# The operator's unit is never overwritten, removed or hidden.
own_unit=$(present_unit) skipped='' takes_over=''
if [ -n "$own_unit" ] && is_replaceable "$own_unit"; then
  own_unit=''
  case $(id -u):$prefix in 0:/usr | 0:/usr/local) [ -e "$prefix/lib/etcd/check-data" ] || takes_over=1 ;; esac
fi
if [ -f "$unit" ]; then
  is_replaceable "$unit" || skipped=lib/systemd/system/etcd.service
else
  case $(realpath -m "$prefix/"):$own_unit in /usr/local:/lib/* | /usr/local:/usr/lib/*) skipped=lib/systemd/system/etcd.service ;; esac
fi
list_files() { find bin lib share ! -type d ! -path "$skipped"; }

if [ -n "$remove" ]; then
  list_files | while read -r file; do rm -f "$prefix/$file"; done
  find bin lib share -depth -type d | while read -r folder; do rmdir "$prefix/$folder" 2>/dev/null || true; done
  echo "Removed from $prefix. Data stays where it is."
  exit 0
fi

# Before anything is written: do the programs run here?
if [ "$(uname -m)" != "@MACHINE@" ]; then fail "these programs are for @MACHINE@, and this machine is $(uname -m)"; fi
glibc=$(getconf GNU_LIBC_VERSION 2>/dev/null | sed 's/glibc //') || glibc=
if [ -z "$glibc" ]; then fail "these programs need glibc @GLIBC@ or newer, and this system has another C library"; fi
if [ "$(printf '%s\n' @GLIBC@ "$glibc" | sort -V | head -n 1)" != "@GLIBC@" ]; then
  fail "these programs need glibc @GLIBC@ or newer, and this system has $glibc; build them here: ./dev install"
fi
for program in bin/*; do
  problem=$("$program" --version 2>&1 >/dev/null) || [ $? -lt 126 ] || fail "${program##*/} does not run here: $(echo "$problem" | head -n 1)"
done

find bin lib share -type d | while read -r folder; do mkdir -p "$prefix/$folder"; done
# A running program cannot be written to, but its name can be given to a new file.
list_files | while read -r file; do
  cp -P "$file" "$prefix/$file.new"
  if [ -f "$prefix/$file" ] && [ ! -L "$file" ]; then
    chown --reference="$prefix/$file" "$prefix/$file.new" 2>/dev/null || true
    chmod --reference="$prefix/$file" "$prefix/$file.new"
  elif [ ! -L "$file" ]; then
    chmod a+rX "$prefix/$file.new"
  fi
  mv -f "$prefix/$file.new" "$prefix/$file"
done
escaped=$(printf '%s' "$prefix" | sed 's/[&:\\]/\\&/g')
if [ -z "$skipped" ]; then
  sed -i "s:^ExecStart=/usr/bin/etcd:ExecStart=\"$escaped/bin/etcd\":" "$unit"
  sed -i "s:^Documentation=file\:/usr\(.*\):Documentation=\"file\:$escaped\1\":" "$unit"
fi

echo "Installed in $prefix."
# The programs open it when they first need it, so the check above does not notice.
libraries=$(PATH=$PATH:/usr/sbin:/sbin ldconfig -p 2>/dev/null) || libraries=libssl.so.3
case $libraries in
  *libssl.so.[34]* | *libssl.so.1.1*) ;;
  *) echo "TLS and certificates need OpenSSL 3 or 1.1, which is missing: install libssl3 (Debian, Ubuntu) or openssl-libs (Fedora, RHEL)" ;;
esac
case ":$PATH:" in
  *":$prefix/bin:"*) ;;
  *) echo "Add it to your PATH: export PATH=\"$prefix/bin:\$PATH\"" ;;
esac
# systemd looks for units in a few folders only, and a service does not see people's homes.
case $prefix in
  /home/* | /root/*) exit 0 ;;
  /usr | /usr/local) enable="systemctl daemon-reload && systemctl enable --now etcd" ;;
  *) enable="systemctl enable --now $unit" ;;
esac
if [ -n "$own_unit" ]; then
  echo "The etcd service keeps your unit, $own_unit. Point its ExecStart= at $prefix/bin/etcd, and then:"
  echo "  systemctl daemon-reload && systemctl restart etcd"
elif command -v systemctl >/dev/null; then
  # Our unit replaces a package's at the next boot, whether or not anybody has read this output.
  "$prefix/lib/etcd/check-data" ${takes_over:+--take-over} || exit 0
  if [ "$(systemctl is-active etcd 2>/dev/null)" = active ]; then
    "$prefix/lib/etcd/check-restart" "$prefix/bin/etcd" || exit 0
    echo "The etcd service runs on with the program that it has. Exchange it: systemctl daemon-reload && systemctl restart etcd"
  else
    echo "Run it as a service (as root):"
    getent passwd etcd >/dev/null || echo "  useradd --system --home-dir /var/lib/etcd --shell /usr/sbin/nologin etcd"
    echo "  $enable"
  fi
fi
