using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>Settings of the v2 API and of the proxy for it.</summary>
internal static class V2Flags
{
    private const string Section = FlagSections.Proxy;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Bool("enable-v2", Section, true,
            "Serve the v2 API under /v2/. With authentication enabled it needs the role root; giving this flag leaves v2 keys open to all.",
            static (o, v) => o.Api.EnableV2 = v) with { Until = "3.5" },
        OneOf("v2-deprecation", Section, ["not-yet", "write-only", "write-only-skip-check", "write-only-drop-data", "gone"], "Any value other than 'not-yet' turns the v2 API off. v2 data is kept.", static (o, v) => o.V2Deprecation = v) with { Since = "3.5" },
        Text("experimental-enable-v2v3", Section, "", "Store v2 keys in the v3 store, under this prefix.", Nowhere) with
        {
            Until = "3.5",
            NoEffect = "v2 keys are kept in a separate store",
        },
        OneOf("proxy", Section, ["off", "readonly", "on"], "Run as a v2 proxy for a cluster instead of as a member.", static (o, v) => o.Proxy.Mode = v) with { Until = "3.5" },
        Milliseconds("proxy-failure-wait", Section, 5000, "Time (in milliseconds) for which a member that did not respond gets no requests.",
            static (o, v) => o.Proxy.Options.FailureWait = v) with { Until = "3.5" },
        Milliseconds("proxy-refresh-interval", Section, 30_000, "Time (in milliseconds) between two updates of the members' addresses.",
            static (o, v) => o.Proxy.Options.RefreshInterval = v) with { Until = "3.5" },
        Milliseconds("proxy-dial-timeout", Section, 1000, "Limit (in milliseconds) for connecting to a member.", static (o, v) => o.Proxy.DialTimeout = v) with { Until = "3.5" },
        Milliseconds("proxy-write-timeout", Section, 5000, "Limit (in milliseconds) for sending to a member.", static (o, v) => o.Proxy.WriteTimeout = v) with { Until = "3.5" },
        Milliseconds("proxy-read-timeout", Section, 0, "Limit (in milliseconds) for a member's response. 0 means no limit, which watches need.", static (o, v) => o.Proxy.ReadTimeout = v) with { Until = "3.5" },
    ];
}
