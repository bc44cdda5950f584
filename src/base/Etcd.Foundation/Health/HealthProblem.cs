namespace Etcd.Foundation.Health;

/// <summary>What is at risk when a check fails.</summary>
public enum HealthRisk
{
    /// <summary>The member serves its clients.</summary>
    Service,

    /// <summary>The member could start again. <c>ok-to-stop</c> rejects a member for which that is false or unknown.</summary>
    Restart,

    /// <summary>The cluster could be restored.</summary>
    Restore,

    /// <summary>No client is about to be cut off.</summary>
    Clients,

    /// <summary>Data stays secret, and what happens is recorded.</summary>
    Security,
}

/// <summary>One thing that a check has found, or could not look at.</summary>
/// <param name="Summary">Continues "member a …", without a full stop: "cannot write its audit log". Everybody who reaches the member can
/// read it, so it has no path, URL, address, key or user name. It stays the same while the problem does.</param>
public sealed record HealthProblem(Severity Level, string Summary)
{
    /// <summary>The details, for root, the role for monitoring and the log. They have no value and no secret.</summary>
    public string Cause { get; init; } = "";

    /// <summary>What to do, for the same readers. It advises to destroy something only on evidence.</summary>
    public required string Fix { get; init; }

    /// <summary>The cause or the fix names users, which a sealed member keeps out of its log.</summary>
    public bool NamesUsers { get; init; }

    /// <summary>The measured time, if the problem is that something is slow. Public, like the summary.</summary>
    public TimeSpan? Delay { get; init; }

    /// <summary>Arguments of the <c>etcdctl</c> command that fixes it or shows more, if there is one. Public, like the summary.</summary>
    public IReadOnlyList<string> Etcdctl { get; init; } = [];
}

/// <summary>What one check has found; no problems mean that it has looked and passed.</summary>
public sealed record HealthResult(string Check, HealthRisk Risk, IReadOnlyList<HealthProblem> Problems)
{
    public Severity Level => Problems.Count == 0 ? Severity.Ok : Problems.Max(static problem => problem.Level);
}
