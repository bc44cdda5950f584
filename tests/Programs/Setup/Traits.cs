// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Calm")]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Needs", "curl etcd:etcd-server ip:iproute2 openssl @etcd-3.5 golang-github-containers-common")]
[assembly: Trait("Needs", "systemd-analyze:systemd @minio-server @openssl-1.1 @openssl-4 @openssl-fips @openssl-pq")]
[assembly: Trait("Needs", "mkfs.ext4:e2fsprogs @vault softhsm2-util:softhsm2 swtpm tpm2:tpm2-tools cfssl:golang-cfssl")]
[assembly: Trait("Needs", "javac:default-jdk-headless node:nodejs python3")]
[assembly: Trait("LongNeeds", "@azurite @glibc-2.28")]
