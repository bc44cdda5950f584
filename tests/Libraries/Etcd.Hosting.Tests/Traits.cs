// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "4")]
[assembly: Trait("Needs", "etcd:etcd-server etcdctl:etcd-client openssl python3 systemd-analyze:systemd @etcd-3.5")]
