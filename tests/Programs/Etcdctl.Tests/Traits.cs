// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Minutes", "4")]
[assembly: Trait("Needs", "curl etcd:etcd-server etcdctl:etcd-client openssl strace systemd @etcd-3.5")]
