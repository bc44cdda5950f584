using Etcd.Client;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Cli;

namespace Etcdctl.Commands.Clients;

/// <summary>The keys of all clients, from every member: each knows only the connections that it has had itself.</summary>
/// <param name="Keys">By client; empty if no member has responded.</param>
/// <param name="Gaps">For each member that has not responded, its name and the reason.</param>
internal sealed record KeySurvey(IReadOnlyList<ClientKey> Keys, IReadOnlyList<string> Gaps)
{
    private const string IsEarlier = "runs an earlier release, or Go's etcd";

    public bool HasResponse { get; private init; }

    /// <inheritdoc cref="KeysResponse.AcceptsUnlisted"/>
    public bool AcceptsUnlisted { get; private init; }

    public string GapText => string.Join("; ", Gaps);

    /// <summary>The gaps without the members that have responded, but lack the call.</summary>
    public IEnumerable<string> Silent => Gaps.Where(static gap => !gap.EndsWith(IsEarlier, StringComparison.Ordinal));

    /// <param name="client">Its endpoints may be the only way to one of the members.</param>
    public static async Task<KeySurvey> TakeAsync(Invocation invocation, EtcdClient client)
    {
        IList<Member> members = (await client.Cluster.ListAsync(isSerializable: true, invocation.Interrupted)).Members;
        (KeysResponse? first, _) = await AskAsync(client, invocation.Interrupted);
        Member[] others = [.. members.Where(member => member.ID != first?.Header.MemberId && member.ClientURLs.Count > 0)];
        (KeysResponse? Response, string Failure)[] answers = await Task.WhenAll(others.Select(async member =>
        {
            using EtcdClient own =
                (invocation.Settings! with { Endpoints = [.. member.ClientURLs], IsLogging = false }).Create(invocation.Terminal);
            (KeysResponse? response, string failure) = await AskAsync(own, invocation.Interrupted);
            return response is null || response.Header.MemberId == member.ID ? (response, failure) : (null, "is not at its client URL");
        }));
        KeysResponse[] responses = [.. answers.Select(static answer => answer.Response).Prepend(first).OfType<KeysResponse>()];
        return new KeySurvey(
            [.. responses.SelectMany(static one => one.Keys).GroupBy(static key => (key.Client, key.Key)).Select(Merge)
                .OrderBy(static key => key.Client, StringComparer.Ordinal)],
            [.. others.Zip(answers).Where(static pair => pair.Second.Response is null)
                .Select(static pair => $"member {KeyText.Name(pair.First.Name)} {pair.Second.Failure}")])
        {
            HasResponse = responses.Length > 0,
            AcceptsUnlisted = responses.Any(static one => one.AcceptsUnlisted),
        };
    }

    private static ClientKey Merge(IEnumerable<ClientKey> same) => new(same.First())
    {
        LastUsed = same.Max(static key => key.LastUsed),
        IsConnected = same.Any(static key => key.IsConnected),
    };

    private static async Task<(KeysResponse? Response, string Failure)> AskAsync(EtcdClient client, CancellationToken cancellationToken)
    {
        try
        {
            return (await client.Maintenance.ListClientKeysAsync(cancellationToken), "");
        }
        catch (EtcdClientException failure)
        {
            return (null, failure.Code switch
            {
                StatusCode.Unimplemented => IsEarlier,
                StatusCode.FailedPrecondition => "runs without --ca-dir",
                _ => $"does not respond ({failure.Cause})",
            });
        }
    }
}
