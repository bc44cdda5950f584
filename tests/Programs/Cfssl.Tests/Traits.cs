// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Minutes", "2")]
[assembly: Trait("Needs", "cfssl:golang-cfssl curl etcd:etcd-server etcdctl:etcd-client openssl softhsm2-util:softhsm2")]
