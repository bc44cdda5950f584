namespace Etcd.Server.Choosing;

/// <summary>What a member reports about itself, so that the leader can tell who would lead best (docs/formats/peer.md#fitness).</summary>
/// <param name="Priority">Its <c>--leader-priority</c>.</param>
/// <param name="MayLead">False while it starts or stops, and while its disk is full or its database is damaged.</param>
/// <param name="Disk">How long an entry waits for its disk.</param>
/// <param name="Cpu">How long a message waits for its process to run.</param>
/// <param name="RoundTrips">To each other member that it reaches.</param>
public sealed record Fitness(int Priority, bool MayLead, TimeSpan Disk, TimeSpan Cpu, IReadOnlyDictionary<ulong, TimeSpan> RoundTrips)
{
    /// <summary>Its CPU limit; null if it has none.</summary>
    public long? Millicores { get; init; }

    /// <summary>That limit explains its delays. This is not sent, because it matters only for the leader.</summary>
    internal bool IsThrottled { get; init; }

    /// <summary>False if the leader has assumed these figures. Such a member, as the leader, would not serve one that is ahead of
    /// its disk.</summary>
    internal bool IsReported { get; init; } = true;

    /// <summary>What the member itself adds to a write or a vote.</summary>
    internal TimeSpan OwnDelay => Disk > Cpu ? Disk : Cpu;
}
