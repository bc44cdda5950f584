using System.Globalization;

namespace Etcd.Foundation.Health;

/// <summary>Something that a member needs and that expires (docs/internals/health.md#what-expires).</summary>
/// <param name="What">Its kind, for the metric's label: <c>vault-token</c>.</param>
/// <param name="Noun">Continues "member a has …": "a Vault token". Public, like a problem's summary.</param>
/// <param name="End">Null if it is unknown.</param>
public sealed record Expiry(string What, string Noun, DateTimeOffset? End)
{
    /// <summary>The details, for root and for the log.</summary>
    public required string Cause { get; init; }

    public required string Fix { get; init; }

    /// <summary>How long before the end the warnings begin.</summary>
    public TimeSpan Notice { get; init; } = TimeSpan.FromDays(30);

    /// <summary>Something moves the end in time, so it raises no alert.</summary>
    public bool IsRenewed { get; init; }

    /// <summary>When the renewal would not help; null if it always does. The log and <c>etcd check</c> show it.</summary>
    public string? Caveat { get; init; }

    /// <summary>Doctor learns of it in another way, so the health check <c>expiry</c> leaves it out.</summary>
    public bool HasOwnCheck { get; init; }

    public bool NeedsAction(DateTimeOffset now) => !IsRenewed && !(End - now > Notice);

    /// <summary>Continues "member a …".</summary>
    public string Summarize(DateTimeOffset now) => End is { } end
        ? string.Create(CultureInfo.InvariantCulture,
            $"has {Noun} that {(end < now ? "expired" : "expires")} on {end.UtcDateTime:yyyy-MM-dd}")
        : $"has {Noun} whose expiry is unknown";
}
