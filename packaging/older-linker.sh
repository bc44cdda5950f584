#!/usr/bin/env bash
# older-linker.sh COMPILER [ARCH]: prints the path of a compiler that links programs for systems older than this one. It prints COMPILER if
# this machine does not run Debian, or if ETCD_OWN_GLIBC is set. For another architecture than this machine's, COMPILER is a cross compiler,
# and there is nothing to fall back on.
#
# A program needs at least the glibc that it was linked with. So packages are linked with that of Debian 11 (2.31, as in Ubuntu 20.04), which any newer
# system can stand in for. older-math.c lowers that further, for RHEL 8.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
source packaging/architectures.sh

arch=${2:-$(own_architecture)}
root=$PWD/.peers/glibc-2.31-$arch
if [ -z "$1" ]; then exit 0; fi
status=0 not_debian=3
if [ -n "${ETCD_OWN_GLIBC:-}" ] && [ "$arch" = "$(own_architecture)" ]; then echo "$1"; exit 0; fi
[ -d "$root" ] || packaging/fetch-debian.sh "bullseye/$arch" "$root" libc6 libc6-dev || status=$?
if [ $status -ne 0 ]; then
  echo "older-linker.sh: Debian 11's glibc for $arch could not be fetched" >&2
  if [ "$arch" != "$(own_architecture)" ]; then exit 1; fi
  if [ $status -ne $not_debian ]; then
    echo "older-linker.sh: for packages that need this machine's glibc or a newer one: ETCD_OWN_GLIBC=1 ./dev package" >&2
    exit 1
  fi
  echo "older-linker.sh: the programs will need this machine's glibc or a newer one" >&2
  echo "$1"; exit 0
fi
libraries=$(dirname "$(find "$root/usr/lib" -name crt1.o | head -n 1)")
"$1" -O2 -fPIC -c packaging/older-math.c -o "$root/older-math.o"
wraps=$(sed -n 's/^USE_FIRST_VERSION(\([a-z0-9]*\),.*/,--wrap=\1/p' packaging/older-math.c | tr -d '\n')
# .NET names another architecture with clang's --target, which gcc rejects.
# -B: a compiler looks beside itself for libraries before it looks into --sysroot.
cat >"$root/link" <<END
#!/bin/sh
for word; do shift; case \$word in --target=*) ;; *) set -- "\$@" "\$word" ;; esac; done
exec $1 --sysroot="$root" -B"$libraries" -Wl$wraps "$root/older-math.o" "\$@"
END
chmod +x "$root/link"
echo "$root/link"
