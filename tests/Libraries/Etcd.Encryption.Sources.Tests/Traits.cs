// How ./dev test runs this project (docs/internals/tests.md#traits).
[assembly: Trait("Network", "Private")]
[assembly: Trait("Needs", "softhsm2-util:softhsm2 @vault")]
