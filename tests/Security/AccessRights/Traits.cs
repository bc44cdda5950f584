// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Network", "Private")]
[assembly: Trait("Minutes", "3")]
