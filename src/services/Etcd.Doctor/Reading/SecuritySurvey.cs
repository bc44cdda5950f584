using System.Net;
using System.Net.Security;
using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Protocol.Security;

namespace Etcd.Doctor.Reading;

/// <summary>Asks each member for its security facts, and looks from outside at those that give none.</summary>
/// <remarks>It connects only to the members' endpoints and to the URLs that the cluster lists for them.</remarks>
/// <param name="tls">The caller's.</param>
/// <param name="limit">For each connection.</param>
public sealed class SecuritySurvey(MemberReader reader, SslClientAuthenticationOptions? tls, TimeSpan limit, IWebProxy? proxy = null)
{
    private readonly ListenerProbe _probe = new(tls, limit, proxy);

    /// <summary>Calls <c>securitypb.Security/Facts</c> on one member.</summary>
    public required Func<MemberFacts, CancellationToken, Task<SecurityFactsResponse>> AskMember { get; init; }

    /// <summary>Is asked if no member's response shows whether authentication is on.</summary>
    public required Func<CancellationToken, Task<bool?>> AskAuthSwitch { get; init; }

    /// <summary>Whether it tries handshakes at the URLs of members that give no report. Members log those that they reject.</summary>
    public bool ProbesListeners { get; init; } = true;

    public async Task<SecurityFacts> AskAsync(ClusterFacts cluster, CancellationToken cancellationToken)
    {
        InspectedMember[] members = await Task.WhenAll(cluster.Members.Select(member => InspectAsync(member, cancellationToken)));
        SecurityFactsResponse[] reports = [.. members.Select(static member => member.Report).OfType<SecurityFactsResponse>()];
        bool? isAuthEnabled = reports.Length > 0 ? reports.All(static report => report.Auth.Enabled)
            : members.Any(static member => member.NeedsRoot) ? true
            : cluster.Leader is null ? null
            : await AskAuthSwitch(cancellationToken);
        // Members that nobody has seen must keep every item from passing.
        string? unlisted = cluster.Refusal is { } refusal ? $"the member list could not be read: {refusal}"
            : reports.Any(report => report.Members > members.Length) ? "the endpoint is a proxy, which does not list them"
            : null;
        if (unlisted is not null && (reports.Length == 0 || reports.Any(report => report.Members > reports.Length)))
        {
            var others = new MemberFacts { Endpoint = "", Name = "other members" };
            members =
                [.. members, new InspectedMember(others) { Obstacle = unlisted, NeedsRoot = isAuthEnabled == true && reports.Length == 0 }];
        }
        return new SecurityFacts { AskedAt = cluster.AskedAt, Members = members, IsAuthEnabled = isAuthEnabled };
    }

    private async Task<InspectedMember> InspectAsync(MemberFacts member, CancellationToken cancellationToken)
    {
        MemberReply<SecurityFactsResponse> reply =
            await MemberCall.AskAsync(member, AskMember, "does not report its settings", cancellationToken);
        if (reply.Response is { Process: not null, Client: not null, Peer: not null, Auth: not null } report)
            return new InspectedMember(member) { Report = report };
        IEnumerable<string> clientUrls = member.ClientUrls.Count > 0 ? member.ClientUrls : member.Answers ? [member.Endpoint] : [];
        // Our members would count the rejected certificate, and doctor would warn of it for ten minutes.
        bool triesOwnCertificate = member is { Answers: true, IsOurs: false };
        Task<ListenerFacts[]> clients = ProbeAsync(clientUrls, triesOwnCertificate: false, cancellationToken);
        Task<ListenerFacts[]> peers = ProbeAsync(member.PeerUrls, triesOwnCertificate, cancellationToken);
        return new InspectedMember(member)
        {
            Obstacle = reply.Response is null ? reply.Obstacle : "its report is incomplete",
            NeedsRoot = reply.NeedsRoot,
            ClientListeners = await clients,
            PeerListeners = await peers,
            CommandLine = member.Answers ? await ReadCommandLineAsync(member, cancellationToken) : [],
            V2 = member.Answers ? await ReadV2Async(member, cancellationToken) : V2State.Unknown,
        };
    }

    private Task<ListenerFacts[]> ProbeAsync(IEnumerable<string> urls, bool triesOwnCertificate, CancellationToken cancellationToken) =>
        Task.WhenAll(ProbesListeners ? urls.Select(url => _probe.ProbeAsync(url, triesOwnCertificate, cancellationToken)) : []);

    private async Task<string[]> ReadCommandLineAsync(MemberFacts member, CancellationToken cancellationToken) =>
        await reader.GetAsync(member, "/debug/vars", cancellationToken) is (HttpStatusCode.OK, var body)
        && Property(body, "cmdline") is { ValueKind: JsonValueKind.Array } words
            ? [.. words.EnumerateArray().Select(static word => word.ToString())]
            : [];

    private async Task<V2State> ReadV2Async(MemberFacts member, CancellationToken cancellationToken)
    {
        // A certificate of root opens our v2 API, and a proxy has none.
        if (member.IsOurs || member.Metrics.All("etcd_server_id").Count == 0)
            return member.Metrics.Sum("etcd_server_v2_keys_open") > 0 ? V2State.Open : V2State.Unknown;
        return await reader.GetAsync(member, "/v2/auth/enable", cancellationToken) switch
        {
            (HttpStatusCode.NotFound, _) => V2State.NotServed,
            (HttpStatusCode.OK, var body) when Property(body, "enabled") is { ValueKind: JsonValueKind.False } => V2State.Open,
            _ => V2State.Unknown,
        };
    }

    private static JsonElement? Property(byte[] document, string name)
    {
        try
        {
            using var json = JsonDocument.Parse(document);
            return json.RootElement is { ValueKind: JsonValueKind.Object } root && root.TryGetProperty(name, out JsonElement value)
                ? value.Clone()
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
