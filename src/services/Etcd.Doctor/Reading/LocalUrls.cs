using Etcd.Doctor.Facts;

namespace Etcd.Doctor.Reading;

/// <summary>Finds members whose client URL does not lead to them from this machine, as when all advertise 127.0.0.1. A failure at such a
/// URL says nothing about the member, so its peers' view counts.</summary>
public static class LocalUrls
{
    public static MemberFacts[] Explain(IReadOnlyList<MemberFacts> members)
    {
        MemberFacts[] answering = [.. members.Where(static member => member.Answers)];
        return [.. members.Select(member => member.Problem is null ? member : Explain(member, answering))];
    }

    private static MemberFacts Explain(MemberFacts member, MemberFacts[] answering)
    {
        bool isShared = answering.Any(other => other.ClientUrls.Contains(member.Endpoint, StringComparer.Ordinal));
        bool isLocal = IsLocal(member.Endpoint) && !member.PeerUrls.All(IsLocal);
        if (!isShared && !isLocal)
            return member;
        bool mayRun = answering.Any(other => other.LeaderId == member.Id || other.WhyUnseen is not null || other.IsConnectedTo(member.Id));
        return mayRun ? member with { IsOutOfReach = true, Problem = $"cannot be reached from here: it advertises {member.Endpoint}" }
            : isShared ? member with { Problem = "that URL is another member's too, and its peers are not connected to it" }
            : member;
    }

    /// <summary>Whether a URL leads to the machine on which it is used.</summary>
    public static bool IsLocal(string url) => url.StartsWith("unix", StringComparison.Ordinal)
        || (Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) && (parsed.IsLoopback || parsed.Host is "0.0.0.0" or "[::]"));
}
