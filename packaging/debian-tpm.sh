# shellcheck shell=bash disable=SC2154
# A TPM for each machine of debian-site.sh: an swtpm outside the machine, with its state in the folder NAME.tpm.
declare -A tpm_pids
mounts+=(--bind=FOLDER.tpm/port:/dev/tpm-port --bind=FOLDER.tpm/device:/dev/tpmrm0)

# make_tpm_base: makes $base-tpm, a machine to copy. A container cannot have a TPM device of its own, so the TPM library's driver for
# devices is replaced there, and systemd needs no setting. Like the kernel's resource manager, the new driver serves only root, and keeps
# programs apart: it admits one at a time, and frees what the last one has left.
make_tpm_base() {
  if [ -e "$base-tpm/debs/tpm" ]; then return; fi
  local libraries; libraries=$base-tpm/usr/lib/$(uname -m)-linux-gnu
  rm -rf "$base-tpm"; cp -a "$base" "$base-tpm"
  chroot "$base-tpm" apt-get install -y --no-install-recommends tpm2-tools libtss2-rc0 libfaketime >>"$work/debootstrap.log" 2>&1
  gcc -shared -fPIC -o "$(realpath "$libraries/libtss2-tcti-device.so.0")" -x c - -x none "$libraries/libtss2-tcti-swtpm.so.0" <<'END'
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>
#define SOCKET "path=/dev/tpm-port/socket"
#define FLUSH "/usr/bin/tpm2 flushcontext --tcti swtpm:" SOCKET
enum { IO_ERROR = 0xA000A };
int Tss2_Tcti_Swtpm_Init(void *context, void *size, const char *settings);
static int init(void *context, void *size, const char *device) {
  if (context && (lockf(open("/dev/tpmrm0", O_RDWR | O_CLOEXEC), F_LOCK, 0) || system(FLUSH " -l && " FLUSH " -t"))) return IO_ERROR;
  return Tss2_Tcti_Swtpm_Init(context, size, SOCKET);
}
static struct { unsigned version; const char *name, *description, *help; void *init; } info = { 2, "tcti-device", "", "", init };
void *Tss2_Tcti_Info(void) { return &info; }
END
  # Each copy gets an identity of its own at its first boot.
  : >"$base-tpm/etc/machine-id"; rm "$base-tpm/var/lib/dbus/machine-id"
  touch "$base-tpm/debs/tpm"
}

# start_tpm NAME LISTS: does what the firmware does at a boot. It starts the TPM, and measures Secure Boot's lists into PCR 7.
start_tpm() {
  local socket=$1.tpm/port/socket
  mkdir -p "$1.tpm"/{state,port}; chmod 700 "$1.tpm/port"
  install -m 600 /dev/null "$1.tpm/device"
  swtpm socket --tpm2 --tpmstate "dir=$1.tpm/state" --flags not-need-init,startup-clear --server "type=unixio,path=$socket" \
    --ctrl "type=unixio,path=$socket.ctrl" >>"$1.log" 2>&1 </dev/null &
  tpm_pids[$1]=$!
  until tpm2 pcrextend --tcti "swtpm:path=$socket" "7:sha256=$(sha256sum <<<"$2" | cut -c 1-64)" 2>/dev/null; do
    kill -0 "${tpm_pids[$1]}"; sleep 0.1
  done
}

# stop_tpm NAME: a TPM counts a restart without this shutdown as an attack.
stop_tpm() {
  tpm2 shutdown --clear --tcti "swtpm:path=$1.tpm/port/socket"
  kill "${tpm_pids[$1]}"; wait "${tpm_pids[$1]}" || true
  unset "tpm_pids[$1]"
}
