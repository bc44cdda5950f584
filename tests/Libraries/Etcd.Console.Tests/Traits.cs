// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: SystemTest]
[assembly: Trait("Minutes", "4")]
[assembly: Trait("Needs", "chromium node:nodejs systemd")]
