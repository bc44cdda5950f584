namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Headings of the help text and of docs/reference/flags.md.</summary>
internal static class FlagSections
{
    public const string Member = "Member", Clustering = "Clustering", Discovery = "Discovery", Upkeep = "Compaction, watch and corruption checks",
        Security = "Security", Logging = "Logging, metrics and tracing", Proxy = "v2 API and v2 proxy", Unsafe = "Unsafe features";

    public const string Archive = "Continuous backup";

    public const string Audit = "Audit log";

    /// <summary>Names from older releases of Go's etcd.</summary>
    public const string Old = "Old names";
}
