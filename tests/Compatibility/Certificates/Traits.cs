// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "2")]
[assembly: Trait("Needs", "ip:iproute2 unshare:util-linux etcd:etcd-server etcdctl:etcd-client @etcd-3.5 @go")]
