// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Alone")]
[assembly: Trait("Builds", "FailPoints")]
[assembly: Trait("Needs", "curl etcd:etcd-server faketime ip:iproute2 vde_switch:vde-switch wirefilter:vde-wirefilter e2fsprogs")]
[assembly: Trait("Needs", "nft:nftables systemd @etcd-3.5 @minio-server")]
