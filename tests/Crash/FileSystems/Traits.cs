// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Needs", "btrfs-progs e2fsprogs etcd:etcd-server etcdctl:etcd-client flock:util-linux fuse-overlayfs strace xfsprogs systemd")]
