# For try-rpm.sh: Go's etcd from the folder "programs", in the layout of Fedora's package.
Name: etcd
Version: 3.9.0
Release: 1
Summary: Stand-in for a distribution's package of Go's etcd
License: Apache-2.0
AutoReqProv: no
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w1.gzdio

%description
Its version is higher than any real one, to show that it still counts as older.

%package system
Summary: What rpm cannot see on a Debian machine
Provides: /bin/sh /usr/sbin/useradd /usr/bin/awk /usr/bin/find %{glibc}

%description system
Declares the system's programs and its C library.

%install
cd %{buildroot}
mkdir -p usr/bin etc/etcd usr/lib/systemd/system var/lib/etcd
cp %{programs}/etcd %{programs}/etcdctl usr/bin/
printf '%%s\n' ETCD_NAME=default ETCD_DATA_DIR=/var/lib/etcd/default.etcd >etc/etcd/etcd.conf
printf '%%s\n' '[Service]' Type=notify User=etcd WorkingDirectory=/var/lib/etcd/ EnvironmentFile=-/etc/etcd/etcd.conf \
  ExecStart=/usr/bin/etcd '[Install]' WantedBy=multi-user.target >usr/lib/systemd/system/etcd.service

%pre
id etcd >/dev/null 2>&1 || useradd --system --user-group etcd

%files
/usr/bin/*
%config(noreplace) /etc/etcd
%dir %attr(-, etcd, etcd) /var/lib/etcd
/usr/lib/systemd/system/etcd.service

%files system
