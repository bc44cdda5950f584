using Etcd.Foundation.Metrics;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>The switches of <c>--feature-gates</c> (etcd 3.6 and later), read as Kubernetes reads its own.</summary>
internal static class FeatureGates
{
    /// <param name="Name">As in the flag.</param>
    /// <param name="IsOn">Here, if nothing is said.</param>
    /// <param name="Set">Null if this server has no such choice.</param>
    /// <param name="WhyFixed">Why not.</param>
    /// <param name="Get">What <paramref name="Set"/> has set.</param>
    private sealed record Gate(string Name, bool IsOn, Action<ServerOptions, bool>? Set, string? WhyFixed = null, Func<ServerOptions, bool>? Get = null);

    private const string Checkpoints = "the remaining time of a lease is saved every five minutes unless a member runs Go's etcd; "
        + "a new leader restarts a lease from the last saved time, and a shorter lease from its full TTL";

    private static readonly Gate[] s_gates =
    [
        new("CompactHashCheck", IsOn: true, static (o, v) => o.CompactHashCheck = v, Get: static o => o.CompactHashCheck),
        new("InitialCorruptCheck", IsOn: true, static (o, v) => o.Member.InitialCorruptCheck = v, Get: static o => o.Member.InitialCorruptCheck),
        new("SetMemberLocalAddr", IsOn: false, static (o, v) => o.DialsFromAdvertisedAddress = v, Get: static o => o.DialsFromAdvertisedAddress),
        new("LeaseCheckpoint", IsOn: true, null, Checkpoints),
        new("LeaseCheckpointPersist", IsOn: true, null, Checkpoints),
        new("StopGRPCServiceOnDefrag", IsOn: false, null, "a defragmentation does not stop the server from serving clients"),
        new("NonBlockingDefrag", IsOn: true, null, "a defragmentation never blocks reads and writes"),
        new("TxnModeWriteWithSharedBuffer", IsOn: true, null, "transactions never copy the buffer"),
        new("FastLeaseKeepAlive", IsOn: true, null, "keep-alives never wait for other requests"),
        new("PriorityRequest", IsOn: false, null, "requests are served in the order of arrival"),
        new("AllAlpha", IsOn: false, null, "turn on features by their own names"),
        new("AllBeta", IsOn: false, null, "turn on features by their own names"),
    ];

    /// <summary>What Go's etcd considers ready for production; all others are its alpha features.</summary>
    private static readonly string[] s_beta = ["TxnModeWriteWithSharedBuffer", "FastLeaseKeepAlive", "NonBlockingDefrag", "AllBeta"];

    /// <summary>Those that can be switched.</summary>
    public static string Names { get; } = string.Join(", ", s_gates.Where(static gate => gate.Set is not null).Select(static gate => gate.Name));

    public static bool IsOn(string name) => Find(name)!.IsOn;

    public static string? WhyFixed(string name) => Find(name)!.WhyFixed;

    /// <summary>Shows each switch as a metric.</summary>
    public static void Measure(MetricRegistry registry, ServerOptions options)
    {
        MetricFamily<Gauge> gauges = registry.AddGaugeFamily("etcd_server_feature_enabled", "Whether or not a feature is enabled. 1 is enabled, 0 is not.", "name", "stage");
        foreach (Gate gate in s_gates)
            gauges.With(gate.Name, s_beta.Contains(gate.Name) ? "BETA" : "ALPHA").Set(gate.Get?.Invoke(options) ?? gate.IsOn ? 1 : 0);
    }

    /// <summary>Reads <c>Name=true,Other=false</c>.</summary>
    /// <returns>Null, or etcd's text for what is wrong.</returns>
    public static string? Set(ServerOptions options, string text)
    {
        foreach ((string name, string? value) in Read(text))
        {
            if (Find(name) is not { } gate)
                return $"unrecognized feature gate: {name} (known: {string.Join(", ", s_gates.Select(static known => known.Name))})";
            if (value is null)
                return $"missing bool value for {name}";
            if (FlagValues.ParseBool(value) is not { } isOn)
                return $"invalid value of {name}={value}, err: strconv.ParseBool: parsing \"{value}\": invalid syntax";
            gate.Set?.Invoke(options, isOn);
        }
        return null;
    }

    /// <summary>What to say of switches that change nothing; null if there are none.</summary>
    public static string? Remark(string text)
    {
        string[] idle =
        [
            .. from item in Read(text)
               let gate = Find(item.Name)
               where gate is { Set: null } && FlagValues.ParseBool(item.Value ?? "") != gate.IsOn
               select $"{item.Name}={item.Value} has no effect: {gate.WhyFixed}",
        ];
        return idle.Length == 0 ? null : string.Join("; ", idle);
    }

    private static IEnumerable<(string Name, string? Value)> Read(string text) =>
        from item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        let parts = item.Split('=', 2, StringSplitOptions.TrimEntries)
        select (parts[0], parts.ElementAtOrDefault(1));

    private static Gate? Find(string name) => Array.Find(s_gates, gate => gate.Name == name);
}
