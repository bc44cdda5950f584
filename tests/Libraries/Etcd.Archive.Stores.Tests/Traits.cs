// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "1")]
[assembly: Trait("Needs", "curl node:nodejs @azurite @minio-server @seaweedfs")]
