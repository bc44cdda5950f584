#!/usr/bin/env bash
# older-linker.sh COMPILER: prints the path of a compiler that links programs for systems older than this one, or COMPILER if that cannot be had.
#
# A program needs at least the glibc that it was linked with. So packages are linked with that of Debian 11 (2.31, as in Ubuntu 20.04), which any newer
# system can stand in for. older-math.c lowers that further, for RHEL 8.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

root=$PWD/.peers/glibc-2.31
if [ -z "$1" ]; then exit 0; fi
if [ ! -x "$root/link" ]; then
  if ! packaging/fetch-debian.sh bullseye "$root" libc6 libc6-dev; then
    echo "older-linker.sh: the programs will need this machine's glibc or a newer one" >&2
    echo "$1"; exit 0
  fi
  # Links that begin with / would lead to this system's libraries.
  find "$root" -type l -lname '/*' | while read -r link; do
    target=$root$(readlink "$link")
    if [ -e "$target" ]; then ln -sfr "$target" "$link"; fi
  done
fi
libraries=$(dirname "$(find "$root/usr/lib" -name crt1.o | head -n 1)")
"$1" -O2 -fPIC -c packaging/older-math.c -o "$root/older-math.o"
wraps=$(sed -n 's/^USE_FIRST_VERSION(\([a-z0-9]*\),.*/,--wrap=\1/p' packaging/older-math.c | tr -d '\n')
# -B: a compiler looks beside itself for libraries before it looks into --sysroot.
printf '#!/bin/sh\nexec %s --sysroot="%s" -B"%s" -Wl%s "%s" "$@"\n' "$1" "$root" "$libraries" "$wraps" "$root/older-math.o" >"$root/link"
chmod +x "$root/link"
echo "$root/link"
