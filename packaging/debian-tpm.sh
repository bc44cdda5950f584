# shellcheck shell=bash disable=SC2154,SC2034
# A TPM for each machine of debian-site.sh: an swtpm outside the machine, with its state in the folder NAME.tpm.
declare -A tpm_pids

# make_tpm_base: makes $base-tpm, a machine to copy. A container cannot have a TPM device of its own, so /dev/tpmrm0 is a script there,
# and the TPM library's driver for devices is replaced by one that runs it. So systemd needs no setting.
make_tpm_base() {
  if [ -e "$base-tpm/debs/tpm" ]; then return; fi
  local libraries; libraries=$base-tpm/usr/lib/$(uname -m)-linux-gnu
  rm -rf "$base-tpm"; cp -a "$base" "$base-tpm"
  chroot "$base-tpm" apt-get install -y --no-install-recommends tpm2-tools libtss2-rc0 socat libfaketime >>"$work/debootstrap.log" 2>&1
  gcc -shared -fPIC -o "$(realpath "$libraries/libtss2-tcti-device.so.0")" -x c - -x none "$libraries/libtss2-tcti-cmd.so.0" <<'END'
int Tss2_Tcti_Cmd_Init(void *context, void *size, const char *command);
static int init(void *context, void *size, const char *device) { return Tss2_Tcti_Cmd_Init(context, size, "/dev/tpmrm0"); }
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
  devices=("--bind=$PWD/NAME.tpm/port:/dev/tpm-port" "--bind-ro=$PWD/NAME.tpm/device:/dev/tpmrm0")
  mkdir -p "$1.tpm"/{state,port}; chmod 700 "$1.tpm/port"
  # Like the kernel's resource manager, the device serves only root, one program at a time, and frees what the last one has left.
  install -m 700 /dev/stdin "$1.tpm/device" <<'END'
#!/bin/sh
export PATH=/usr/bin
exec 9</dev/tpm-port; flock 9
for kind in --loaded-session --transient-object; do tpm2 flushcontext $kind --tcti swtpm:path=/dev/tpm-port/socket </dev/null >&2; done
exec socat - UNIX-CONNECT:/dev/tpm-port/socket
END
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
