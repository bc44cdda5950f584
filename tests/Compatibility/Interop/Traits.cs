// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Calm")]
[assembly: Trait("Minutes", "4")]
[assembly: Trait("Needs", "curl discovery.etcd.io:etcd-discovery etcd:etcd-server etcdctl:etcd-client openssl python3-etcd")]
[assembly: Trait("Needs", "unshare:util-linux systemd zstd @etcd-3.5 @openssl-1.1 @openssl-3.5 @openssl-pq")]
