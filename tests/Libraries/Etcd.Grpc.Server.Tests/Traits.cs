// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Minutes", "1")]
