# Packs a finished tree; package.sh fills in the @NAMES@. The name, user and paths are those of Fedora's etcd, so this is its upgrade.
Name: etcd
# Without an epoch, `dnf upgrade` would replace this server as soon as a repository has a later version of Go's etcd.
Epoch: 1
Version: @VERSION@
Release: 1
Summary: Distributed key-value store: server and tools, on .NET
License: LicenseRef-not-chosen
AutoReqProv: no
Requires: libc.so.6(GLIBC_@GLIBC@)(64bit)
Requires(pre): /usr/sbin/useradd /usr/bin/find
Requires(posttrans): /usr/bin/awk /usr/bin/find
Recommends: openssl-libs
Suggests: sqlite-libs, tpm2-tss

# The programs are stripped, and may be for another architecture.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w3.xzdio
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global first_installation /run/etcd-first-installation
%global settings /run/etcd-kept-settings
%global unit /usr/lib/systemd/system/etcd.service
%global own_unit /etc/systemd/system/etcd.service

%description
etcd keeps the settings and the state that the machines of a cluster share, and
agrees on every change by Raft. This is etcd in C#, with the command lines, APIs
and data of the etcd in Go. It takes over that package's user, data and
/etc/etcd/etcd.conf.

Also here: etcdctl, etcdutl, cfssl, cfssljson and cfssl-certinfo.

%pre
# @OWN_UNIT@

# Replacing a package of another layout, such as SUSE's, would take its settings away and restart the member without them.
if [ ! -e /usr/lib/etcd/check-data ] && [ -e %{unit} ] && { [ ! -e /etc/etcd/etcd.conf ] || [ ! -e /usr/bin/etcd ]; }; then
  echo "The installed etcd does not have Fedora's layout (/usr/bin/etcd and /etc/etcd/etcd.conf), so this package cannot replace it." >&2
  echo "Install the tarball instead, and point ExecStart= of the present unit at its etcd: systemctl edit --full etcd" >&2
  exit 1
fi
if [ -f %{unit} ] && has_own_settings %{unit}; then keep_unit %{unit} || exit; fi
# rpm gives unedited settings our content and mode, and takes away those that only the old package has.
rm -rf %{settings} && mkdir -p -m 700 %{settings} || exit
find /etc/etcd/ /etc/default/etcd /etc/sysconfig/etcd -maxdepth 1 -type f ! -name '*.rpm*' -size -100k \
  -exec cp -p --parents -t %{settings} {} + 2>/dev/null
getent group etcd >/dev/null || groupadd --system etcd || exit
getent passwd etcd >/dev/null || useradd --system --gid etcd --home-dir /var/lib/etcd --shell /sbin/nologin etcd || exit
# To rpm, replacing Go's etcd is an upgrade like any other.
if [ ! -e /usr/lib/etcd/check-data ]; then mkdir -p %{first_installation}; fi

%posttrans
find %{settings} -type f -printf '/%%P\n' 2>/dev/null | while read -r file; do
  if [ "$file" = /etc/etcd/etcd.conf ] || [ ! -e "$file" ]; then cp -p "%{settings}$file" "$file.new" && mv "$file.new" "$file"; fi
done
rm -rf %{settings}
# The package does not own this directory, because rpm would take it from a member that runs as another user.
if [ ! -e /var/lib/etcd ]; then install -d -m 0700 -o etcd -g etcd /var/lib/etcd; fi
# An edited unit moves to where no package replaces it.
if [ -e %{unit}.rpmnew ] && [ ! -e %{own_unit} ]; then
  cp -p %{unit} %{own_unit} && echo "Your edited unit is in %{own_unit}." >&2
fi
if [ -e %{unit}.rpmnew ] && [ "$(cat %{unit})" = "$(cat %{own_unit})" ]; then mv %{unit}.rpmnew %{unit}; fi
may_start=1
if rmdir %{first_installation} 2>/dev/null && ! /usr/lib/etcd/check-data --take-over >&2; then
  may_start=
  systemctl --no-reload disable etcd.service 2>/dev/null
fi
if [ ! -d /run/systemd/system ]; then exit 0; fi
systemctl daemon-reload
if [ -z "$may_start" ]; then
  if systemctl --quiet is-active etcd.service; then echo "The old program keeps running until: systemctl restart etcd" >&2; fi
# A member is ready when most of its cluster is up. That may take hours, in which systemd waits and dnf must not.
elif /usr/lib/etcd/check-restart /usr/bin/etcd >&2 && ! timeout 30 systemctl try-restart etcd.service 2>/dev/null; then
  echo "etcd is installed, but does not serve yet; see: systemctl status etcd" >&2
fi
exit 0

%preun
if [ "$1" = 0 ]; then systemctl disable --now etcd.service 2>/dev/null; fi
exit 0

%postun
# A removal or a downgrade renames an edited unit. Without it, the member could start on another data directory.
if [ -n "$(find %{unit}.rpmsave -cmin -60 2>/dev/null)" ] && [ ! -e %{own_unit} ]; then
  mv %{unit}.rpmsave %{own_unit} && echo "Your edited unit is in %{own_unit}." >&2
fi
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
if [ "$1" != 0 ]; then exit 0; fi
# rpm has renamed edited settings. A later installation would serve the same data without them, and so without TLS.
if [ -e /etc/etcd/etcd.conf.rpmsave ] && [ ! -e /etc/etcd/etcd.conf ]; then
  mv /etc/etcd/etcd.conf.rpmsave /etc/etcd/etcd.conf && echo "The settings of etcd stay in /etc/etcd/etcd.conf." >&2
fi
rmdir /etc/etcd 2>/dev/null
if [ -n "$(ls /var/lib/etcd 2>/dev/null)" ]; then echo "The data of etcd stays in /var/lib/etcd." >&2; fi
exit 0

%files
%defattr(-, root, root)
# The package does not own /etc/etcd, because rpm would reset its mode and owner.
%config(noreplace) /etc/etcd/etcd.conf
# Many guides put a member's flags into the packaged unit, so an edited one stays.
%config(noreplace) %{unit}
/usr/bin/*
/usr/lib/etcd
/usr/share/bash-completion/completions/*
/usr/share/doc/etcd
/usr/share/etcd
/usr/share/fish/vendor_completions.d/*
/usr/share/man/man1/*
/usr/share/zsh/site-functions/*
