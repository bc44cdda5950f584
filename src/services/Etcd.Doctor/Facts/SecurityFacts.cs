using Etcd.Protocol.Security;

namespace Etcd.Doctor.Facts;

/// <summary>What the security check has learned about a cluster.</summary>
public sealed record SecurityFacts
{
    public required DateTimeOffset AskedAt { get; init; }

    public required IReadOnlyList<InspectedMember> Members { get; init; }

    /// <summary>Null if no member would say.</summary>
    public bool? IsAuthEnabled { get; init; }
}

/// <summary>One member: its own report, or else what can be seen from outside.</summary>
public sealed record InspectedMember(MemberFacts Member)
{
    /// <summary>Null if it runs Go's etcd, does not answer, or rejects the caller.</summary>
    public SecurityFactsResponse? Report { get; init; }

    /// <summary>Why there is no report.</summary>
    public string Obstacle { get; init; } = "";

    /// <summary>It would give its report to root.</summary>
    public bool NeedsRoot { get; init; }

    /// <summary>Its listed client URLs. They are probed only if there is no report.</summary>
    public IReadOnlyList<ListenerFacts> ClientListeners { get; init; } = [];

    public IReadOnlyList<ListenerFacts> PeerListeners { get; init; } = [];

    /// <summary>From <c>/debug/vars</c>, which Go's etcd shows to everybody. A flag that is missing may be set by a variable.</summary>
    public IReadOnlyList<string> CommandLine { get; init; } = [];

    public V2State V2 { get; init; }

    /// <summary>Whether its command line switches a flag on. A config file overrides all flags.</summary>
    internal bool HasSwitch(string flag)
    {
        string[][] given =
            [.. CommandLine.Where(static word => word.StartsWith('-')).Select(static word => word.TrimStart('-').Split('=', 2))];
        return !given.Any(static one => one[0] == "config-file")
            && given.LastOrDefault(one => one[0] == flag) is [_] or [_, "true" or "True" or "TRUE" or "t" or "T" or "1"];
    }
}

/// <summary>The v2 API as a client sees it.</summary>
public enum V2State
{
    Unknown,
    NotServed,
    Open,
}

/// <summary>What connections to one URL have shown. Null means that they have not shown it.</summary>
public sealed record ListenerFacts(string Url)
{
    /// <summary>Why no TLS handshake came about.</summary>
    public string? Problem { get; init; }

    public ShownCertificate? Certificate { get; init; }

    /// <summary>Whether it responds to a caller without a certificate.</summary>
    public bool? ServesAnybody { get; init; }

    /// <summary>Of a peer URL: it responds to the client certificate with which the check was called.</summary>
    public bool ServesClient { get; init; }

    /// <summary>The weak cipher suite that it chose when offered nothing else; empty if it rejected them all.</summary>
    public string? WeakSuite { get; init; }

    internal bool IsPlainText => Url.StartsWith("http://", StringComparison.OrdinalIgnoreCase);
}

/// <param name="IsGenerated">It looks like one of <c>--auto-tls</c>: self-signed, for the organization <c>etcd</c>.</param>
public sealed record ShownCertificate(string Subject, string Issuer, DateTimeOffset NotAfter, bool IsGenerated);
