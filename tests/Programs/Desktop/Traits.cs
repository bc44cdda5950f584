// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Needs", "gcc systemd wine64 @dotnet-windows @etcd-3.5")]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "9")]
