# shellcheck shell=bash
# For other scripts to source: the architectures that packages are made for, by Debian's names (amd64, arm64), and what other tools call them.

own_architecture() { uname -m | sed 's/x86_64/amd64/;s/aarch64/arm64/'; }

# machine_of ARCH: what uname, gcc and qemu call it.
machine_of() { case $1 in amd64) echo x86_64 ;; arm64) echo aarch64 ;; *) echo "$1" ;; esac; }

# architecture_of PROGRAM: from its ELF header. A script counts as this machine's.
architecture_of() {
  case $(od -An -tx1 -N20 "$1" | tr -d ' \n') in
    7f454c46*3e00) echo amd64 ;;
    7f454c46*b700) echo arm64 ;;
    *) own_architecture ;;
  esac
}

# libraries_for ARCH: prints a folder with the libraries with which the programs of that architecture run under qemu, laid out as a root
# directory. They are Debian 12's, fetched once. ETCD_FOREIGN_LIBRARIES names such a folder where apt cannot fetch them.
libraries_for() {
  local packaging folder
  if [ -n "${ETCD_FOREIGN_LIBRARIES:-}" ]; then echo "$ETCD_FOREIGN_LIBRARIES"; return; fi
  packaging=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
  folder=${packaging%/*}/.peers/libraries-$1
  [ -d "$folder" ] || "$packaging/fetch-debian.sh" "bookworm/$1" "$folder" libc6 libssl3 libsqlite3-0 || return 1
  echo "$folder"
}

# emulator_for ARCH: sets the array "emulator" to the words that run a program of that architecture here; none for this machine's own.
# shellcheck disable=SC2034 # The caller's variable.
emulator_for() {
  local qemu libraries
  emulator=()
  if [ "$1" = "$(own_architecture)" ]; then return; fi
  qemu=qemu-$(machine_of "$1")
  if ! command -v "$qemu" >/dev/null; then echo "programs for $1 need $qemu to run here: install qemu-user" >&2; return 1; fi
  libraries=$(libraries_for "$1") || return 1
  emulator=("$qemu" -L "$libraries")
}
