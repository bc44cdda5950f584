// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "5")]
[assembly: Trait("Needs", "ip:iproute2 systemd unshare:util-linux etcd:etcd-server etcdctl:etcd-client @etcd-3.5")]
