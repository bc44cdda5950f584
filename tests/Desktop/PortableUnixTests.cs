namespace Desktop;

public sealed class PortableUnixTests(StandIn unix) : SystemTests(unix), IClassFixture<StandIn>;
