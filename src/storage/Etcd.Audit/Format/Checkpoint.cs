namespace Etcd.Audit.Format;

/// <summary>What a signed line says about the log itself (docs/formats/audit.md#checkpoints).</summary>
internal sealed record Checkpoint(string Verb)
{
    public const int Version = 1;

    public const string Start = "audit.start", Open = "audit.open", Periodic = "audit.checkpoint", Lost = "audit.lost", Stop = "audit.stop";
    public const string Gap = "audit.gap";

    /// <summary>The member's last run did not end with <see cref="Stop"/>.</summary>
    public bool IsUnclean { get; init; }

    /// <summary>The member stops in order, but may still owe lines from before a crash, so it cannot write <see cref="Stop"/>.</summary>
    public bool IsStopping { get; init; }

    /// <summary>The lines or bytes between this line and the one that it is chained to are abandoned.</summary>
    public bool IsTorn { get; init; }

    /// <summary>Its file had lines before it, so a copy that begins with it was cut.</summary>
    public bool IsAppended { get; init; }

    /// <summary>The IDs of the cluster's members. Each records its own clients' calls, so a search needs the logs of all.</summary>
    public IReadOnlyList<ulong> Members { get; init; } = [];

    public Loss Loss { get; init; }

    public Gap? Skipped { get; init; }
}

/// <summary>Lines that will never be written.</summary>
/// <param name="AtMost">Besides those that were counted one by one, an upper bound.</param>
internal readonly record struct Loss(long Count, long AtMost)
{
    public static Loss operator +(Loss one, Loss other) => new(one.Count + other.Count, one.AtMost + other.AtMost);
}

/// <summary>Whose lines a chain holds.</summary>
/// <param name="Chain">Random, in hex.</param>
internal sealed record ChainOwner(string Chain, string Member, ulong MemberId, ulong ClusterId);
