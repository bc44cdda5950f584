// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Runs", "InSpareTime")]
[assembly: Trait("Minutes", "10")]
