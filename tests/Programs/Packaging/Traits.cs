// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Builds", "AllPrograms")] // For the trials of the long tier.
[assembly: Trait("Minutes", "3")]
[assembly: Trait("Needs", "curl dpkg-deb:dpkg jq openssl promtool:prometheus readelf:binutils @etcd-3.5 @kubernetes-helm")]
[assembly: Trait("Needs", "@openssl-3.5 ip:iproute2 python3 rpm @helm-3 faketime zip")]
[assembly: Trait("LongNeeds", "ansible-playbook:ansible-core debootstrap systemd-nspawn:systemd-container containerd runc")]
[assembly: Trait("LongNeeds", "/usr/lib/cni/bridge:containernetworking-plugins dnsmasq:dnsmasq-base iptables ip:iproute2")]
[assembly: Trait("LongNeeds", "etcd:etcd-server etcdctl:etcd-client gcc libc6-dev @kubernetes-client @kubernetes-server @minio-server")]
[assembly: Trait("LongNeeds", "swtpm tpm2:tpm2-tools @vault")]
