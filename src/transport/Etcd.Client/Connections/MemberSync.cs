using System.Net;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Microsoft.Extensions.Logging;

namespace Etcd.Client.Connections;

/// <summary>Keeps a pool's endpoints in step with the member list, for <see cref="EtcdClientOptions.AutoSyncInterval"/>.</summary>
/// <remarks>Go's client replaces its endpoints by the advertised URLs, which may be unreachable from it. Here an endpoint is added only
/// after it has responded for the client's cluster, and dropped only if it neither responds nor is advertised.</remarks>
internal sealed class MemberSync(EndpointPool pool, EtcdClientOptions options)
{
    private static readonly Action<ILogger, string, Exception?> s_changed = LoggerMessage.Define<string>(
        LogLevel.Information, new EventId(12, "EtcdEndpointsChanged"), "The endpoints of etcd are now {Endpoints}");

    private static readonly Action<ILogger, string, Exception?> s_noList = LoggerMessage.Define<string>(
        LogLevel.Warning, new EventId(13, "EtcdNoMemberList"),
        "No endpoint of etcd returned the member list; check the quorum and the client's credentials at {Endpoints}");

    private static readonly Action<ILogger, string, Exception?> s_unused = LoggerMessage.Define<string>(
        LogLevel.Warning, new EventId(14, "EtcdUrlsUnused"),
        "Members of etcd advertise {Urls}, which this client cannot use; check their --advertise-client-urls");

    private bool _lacksList;
    private string _unused = "";

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(TimeSpan interval, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await SyncAsync().ConfigureAwait(false);
                await Task.Delay(CallLimit.ForTimer(interval), time, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception problem) when (problem is OperationCanceledException or ObjectDisposedException)
        {
            // The client was disposed.
        }
    }

    public async Task SyncAsync()
    {
        IReadOnlyList<string> present = pool.Texts;
        string[] known = [.. options.Endpoints.Union(present, StringComparer.Ordinal)];
        Dictionary<string, MemberListResponse?> responses = await AskAsync(known).ConfigureAwait(false);
        ulong seen = pool.Cluster.Seen.ClusterId;
        MemberListResponse? list = known.Select(text => responses[text])
            .FirstOrDefault(response => response?.Header is { ClusterId: not 0 and var id } && (seen == 0 || id == seen));
        if (list is null)
        {
            // The cluster may come back at the configured endpoints, as after a restore.
            Use(known);
            if (!_lacksList)
                Log(s_noList, known);
            _lacksList = true;
            return;
        }
        _lacksList = false;

        string[] advertised = [.. list.Members.Where(static member => !member.IsLearner).SelectMany(static member => member.ClientURLs)
            .Select(url => Array.Find(known, text => IsSame(text, url)) ?? url).Distinct(StringComparer.Ordinal)];
        // A lone member is the one that has responded, and members with default settings all have the same cluster id.
        string[] offered = list.Members.Count > 1 ? [.. advertised.Except(known, StringComparer.Ordinal)] : [];
        foreach ((string url, MemberListResponse? response) in await AskAsync([.. offered.Where(IsSafe)]).ConfigureAwait(false))
            responses[url] = response;
        Use([.. known.Where(text => advertised.Contains(text) || MayServe(text)), .. offered.Where(Serves)]);

        string[] unused = [.. offered.Where(url => !Serves(url))];
        if (unused.Length > 0 && string.Join(',', unused) != _unused)
            Log(s_unused, unused);
        _unused = string.Join(',', unused);

        bool Serves(string text) => responses.GetValueOrDefault(text)?.Header?.ClusterId == list.Header.ClusterId;

        // A proxy responds without a cluster id.
        bool MayServe(string text) => Serves(text) || responses[text] is { Header: null or { ClusterId: 0 } };
    }

    private static bool IsLocal(EndpointAddress address) => address.Target.Port == 0 || address.Target.Host == "localhost"
        || (IPAddress.TryParse(address.Target.Host, out IPAddress? ip)
            && (IPAddress.IsLoopback(ip) || ip.Equals(IPAddress.Any) || ip.Equals(IPAddress.IPv6Any)));

    /// <returns>Null if it is not an address.</returns>
    private EndpointAddress? AddressOf(string text)
    {
        try
        {
            EndpointAddress address = EndpointAddress.Parse(text);
            return address with { IsTls = address.IsTls ?? options.Tls is not null };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private bool IsSame(string text, string url) => AddressOf(text) == AddressOf(url);

    /// <summary>Credentials must not go in clear text if they went by TLS, nor to this machine if the cluster is elsewhere.</summary>
    private bool IsSafe(string url)
    {
        EndpointAddress[] configured = [.. options.Endpoints.Select(AddressOf).OfType<EndpointAddress>()];
        return AddressOf(url) is { } address
            && (address.IsTls == true || Array.TrueForAll(configured, static each => each.IsTls == false))
            && (!IsLocal(address) || Array.TrueForAll(configured, IsLocal));
    }

    private async Task<Dictionary<string, MemberListResponse?>> AskAsync(string[] texts)
    {
        MemberListResponse?[] responses =
            await Task.WhenAll(texts.Select(text => pool.Find(text).Question.AskAsync())).ConfigureAwait(false);
        return texts.Zip(responses).ToDictionary(StringComparer.Ordinal);
    }

    private void Use(string[] endpoints)
    {
        if (endpoints.ToHashSet(StringComparer.Ordinal).SetEquals(pool.Texts))
            return;
        pool.Replace(endpoints);
        Log(s_changed, endpoints);
    }

    private void Log(Action<ILogger, string, Exception?> write, string[] endpoints)
    {
        if (options.Logger is { } log && !pool.IsDisposed)
            write(log, string.Join(", ", endpoints), null);
    }
}
