namespace Etcd.Api.Admission;

/// <summary>One entry of <c>--limits-file</c> (docs/reference/limits.md#request-rates). A rate of null is not limited.</summary>
public sealed record RateLimit
{
    /// <summary>As <see cref="User"/>: every user has these rates for itself.</summary>
    public const string EachUser = "*";

    /// <summary>Null: all callers share the rates.</summary>
    public string? User { get; init; }

    /// <summary>Only requests that name a key with this prefix count.</summary>
    public string Prefix { get; init; } = "";

    public double? RequestsPerSecond { get; init; }

    public double? BytesPerSecond { get; init; }

    public double? KeysPerSecond { get; init; }
}
