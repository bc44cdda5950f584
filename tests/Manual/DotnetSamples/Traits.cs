// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Tier", "Long")] // It compiles the server once more, for the NuGet packages.
