using Etcd.Client;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Clients;

/// <summary>The keys of all clients, from every member: each knows only the connections that it has had itself.</summary>
/// <param name="Keys">By client; empty if no member has responded.</param>
/// <param name="Gaps">The members that have not reported their keys. Each of the others has applied all earlier changes, and has
/// closed the connections of revoked keys.</param>
internal sealed record KeySurvey(IReadOnlyList<ClientKey> Keys, IReadOnlyList<Gap> Gaps)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    public bool HasResponse { get; private init; }

    /// <inheritdoc cref="KeysResponse.AcceptsUnlisted"/>
    public bool AcceptsUnlisted { get; private init; }

    /// <summary>Every member that has responded does.</summary>
    public bool EnforcesQuotas { get; private init; }

    /// <param name="client">Its endpoints may be the only way to one of the members.</param>
    public static Task<KeySurvey> TakeAsync(Invocation invocation, EtcdClient client) => TakeAsync(
        client, member => (invocation.Settings! with { Endpoints = [.. member.ClientURLs], IsLogging = false }).Create(invocation.Terminal),
        invocation.Settings!.CommandTimeout ?? s_patience, invocation.Interrupted);

    /// <param name="connect">Makes a client that calls only that member.</param>
    /// <param name="patience">How long a member of an earlier release may take to catch up.</param>
    public static async Task<KeySurvey> TakeAsync(
        EtcdClient client, Func<Member, EtcdClient> connect, TimeSpan patience, CancellationToken cancellationToken)
    {
        MemberListResponse list = await client.Cluster.ListAsync(isSerializable: false, cancellationToken);
        var earlier = new EarlierMembers(client, list, patience, cancellationToken);
        KeysResponse? first = await TryAskAsync(client, cancellationToken);
        (KeysResponse? Response, Gap? Gap)[] answers = await Task.WhenAll(
            list.Members.Where(member => member.ID != first?.Header.MemberId && member.ClientURLs.Count > 0).Select(async member =>
            {
                using EtcdClient own = connect(member);
                return await AskAsync(member, own.Maintenance, earlier, cancellationToken);
            }));
        KeysResponse[] responses = [.. answers.Select(static answer => answer.Response).Prepend(first).OfType<KeysResponse>()];
        return new KeySurvey(
            [.. responses.SelectMany(static one => one.Keys).GroupBy(static key => (key.Client, key.Key)).Select(Merge)
                .OrderBy(static key => key.Client, StringComparer.Ordinal)],
            [.. answers.Select(static answer => answer.Gap).OfType<Gap>()])
        {
            HasResponse = responses.Length > 0,
            AcceptsUnlisted = responses.Any(static one => one.AcceptsUnlisted),
            EnforcesQuotas = responses.All(static one => one.EnforcesQuotas),
        };
    }

    private static ClientKey Merge(IEnumerable<ClientKey> same) => new(same.First())
    {
        LastUsed = same.Max(static key => key.LastUsed),
        IsConnected = same.Any(static key => key.IsConnected),
    };

    /// <returns>Null after a failure. The member is then asked at its own URL, which gives the cause.</returns>
    private static async Task<KeysResponse?> TryAskAsync(EtcdClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.Maintenance.ListClientKeysAsync(cancellationToken);
        }
        catch (EtcdClientException)
        {
            return null;
        }
    }

    private static async Task<(KeysResponse? Response, Gap? Gap)> AskAsync(
        Member member, MaintenanceClient own, EarlierMembers earlier, CancellationToken cancellationToken)
    {
        try
        {
            KeysResponse response = await own.ListClientKeysAsync(cancellationToken);
            return response.Header.MemberId == member.ID ? (response, null) : (null, new Gap(member, GapCause.Elsewhere));
        }
        catch (EtcdClientException failure)
        {
            return (null, failure.Code == StatusCode.Unimplemented
                ? await earlier.CheckAsync(member, own, failure.Endpoint ?? member.ClientURLs[0])
                : Gap.Of(member, failure));
        }
    }
}
