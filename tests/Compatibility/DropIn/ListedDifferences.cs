namespace DropIn;

/// <summary>A fact in which the two servers differ.</summary>
internal sealed record Difference(Situation Situation, string Fact, string Go, string Ours)
{
    public const string Closed = "closed";

    public bool IsOpenOnlyHere => Go == Closed && Ours == "served";

    public bool IsOpenOnlyInGo => Go == "served" && Ours == Closed;

    public bool StartsOnlyHere => Fact == "starts" && Ours == "yes";

    public bool IsAbout(params string[] texts) => texts.Any(text => Fact.Contains(text, StringComparison.Ordinal));

    public bool With(params string[] choices) => choices.Any(Situation.Has);

    public override string ToString() => $"{Fact}: Go \"{Go}\", ours \"{Ours}\"";
}

/// <summary>Differences that are meant.</summary>
/// <param name="Page">In docs/compat.</param>
/// <param name="Row">The first cell of the row that lists them.</param>
internal sealed record Listing(string Page, string Row, Func<Difference, bool> Covers);

/// <summary>Which row of docs/compat explains which difference.</summary>
internal static class ListedDifferences
{
    private const string Authentication = "authentication", V2On = "--enable-v2=true", V2Off = "--enable-v2=false";

    public static Listing[] All { get; } =
    [
        new("configuration.md", "`--enable-v2`",
            static d => d.IsOpenOnlyHere && d.IsAbout(" /v2/") && !d.With(Authentication, V2On, V2Off)),
        new("v2.md", "v3 authentication is on, with `--enable-v2`",
            static d => d.IsOpenOnlyInGo && d.IsAbout("DELETE /v2/members", "/v2/auth/") && d.With(Authentication)),
        new("configuration.md", "flag and variable both set", static d => d.StartsOnlyHere && d.With("ETCD_BCRYPT_COST=5")),
        new("configuration.md", "a variable whose value is enclosed in quotes",
            static d => d.StartsOnlyHere && d.With("ETCD_MAX_TXN_OPS=\"200\"")),
        new("configuration.md", "`0.0.0.0` and an IPv6 address on one port",
            static d => d.StartsOnlyHere && d.With("clients at '0.0.0.0,[::1]'")),
        new("configuration.md", "`localhost` in one of `--initial-cluster` and `--initial-advertise-peer-urls`, its address in the other",
            static d => d.StartsOnlyHere && d.With("peers at 127.0.0.1 as 127.0.0.1 listed as localhost")),
        new("storage.md", "`--wal-dir` has other files and no log: it is the data directory, lies above it, or is a mount point",
            static d => d.With("--wal-dir=data", "log folder with lost+found") && (d.StartsOnlyHere || d.Fact == "log is in")),
        new("api.md", "gRPC at the peer port", static d => d.IsOpenOnlyInGo && d.IsAbout("gRPC ") && d.IsAbout("at the peer port")),
        new("api.md", "`MemberList`, `Status` and `LeaseLeases` without credentials, with authentication on",
            static d => d.IsOpenOnlyInGo && d.IsAbout("/MemberList ", "/Status ", "/LeaseLeases ") && d.With(Authentication)),
        new("api.md", "`/livez` and `/readyz` with `--enable-v2`",
            static d => d.IsOpenOnlyHere && d.IsAbout("/livez", "/readyz") && d.With(V2On)),
        new("security.md", "`--auto-tls` with `--trusted-ca-file`",
            static d => d.IsOpenOnlyInGo && d.With("auto TLS with a CA") && !d.IsAbout("ann's")),
        new("api.md", "`/console/`", static d => d.IsOpenOnlyHere && d.IsAbout("/console/") && !d.With(Authentication)),
        new("api.md", "`/debug/pprof/` and the command line in `/debug/vars`, with authentication on",
            static d => d.IsOpenOnlyInGo && d.IsAbout("/debug/pprof/") && d.With(Authentication)),
    ];
}
