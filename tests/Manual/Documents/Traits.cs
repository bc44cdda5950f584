// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Calm")]
[assembly: Trait("Needs", "curl etcdctl:etcd-client ip:iproute2 openssl systemd")]
