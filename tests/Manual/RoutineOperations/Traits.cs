// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Runs", "Alone")]
[assembly: Trait("Network", "Private")]
[assembly: Trait("LongNeeds", "curl ip:iproute2 openssl @etcd-3.5 @kubernetes-server @minio-server @vault")]
