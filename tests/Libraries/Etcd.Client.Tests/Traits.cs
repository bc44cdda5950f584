// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Minutes", "1")]
[assembly: Trait("Needs", "etcd:etcd-server etcdctl:etcd-client")]
