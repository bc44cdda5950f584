using System.Globalization;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;

namespace Etcd.Hosting.Discovery;

/// <summary>The registry that <c>--discovery-endpoints</c> and <c>--discovery-token</c> name: v3 keys of another etcd.</summary>
/// <remarks><code>
/// /_etcd/registry/TOKEN/_config/size         the size; the operator puts it there
/// /_etcd/registry/TOKEN/members/MEMBER-ID    name=url,name=url
/// </code></remarks>
internal sealed class StoreRegistry(EtcdClient client, string token, TimeSpan requestLimit) : IRegistry
{
    private readonly string _sizeKey = $"/_etcd/registry/{token}/_config/size";
    private readonly string _members = $"/_etcd/registry/{token}/members/";

    public string Name { get; } = Secrets.HideLogins(string.Join(',', client.Endpoints));

    public async Task<RegistryView> ReadAsync(CancellationToken cancellationToken)
    {
        KeyValue? size = await AskAsync(limit => client.Kv.GetAsync(_sizeKey, limit), cancellationToken);
        if (size is null)
            throw new RegistryRefusal(
                "discovery: size key not found", ShellLine.Of($"put the number of members there first: etcdctl put {_sizeKey} 3"));
        if (!int.TryParse(size.Value.ToStringUtf8().Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int members) || members == 0)
            throw new RegistryRefusal(
                "discovery: size key is bad", ShellLine.Of($"it must be the number of members: etcdctl put {_sizeKey} 3"));
        RangeResponse all = await AskAsync(limit => client.Kv.RangeAsync(KeyRange.Prefix(_members), limit), cancellationToken);
        return new RegistryView(
            members,
            [.. all.Kvs.OrderBy(static kv => kv.CreateRevision).Select(kv => new RegistryEntry(kv.Key.ToStringUtf8()[_members.Length..], kv.Value.ToStringUtf8().Trim()))],
            all.Header.Revision);
    }

    /// <summary>Compat: as in Go an entry is replaced, so that a member that was stopped while it waited may try again.</summary>
    public async Task<bool> TryEnterAsync(string memberId, string member, CancellationToken cancellationToken)
    {
        await AskAsync(limit => client.Kv.PutAsync(_members + memberId, member, limit), cancellationToken);
        return true;
    }

    public async Task WaitForChangeAsync(RegistryView view, CancellationToken cancellationToken)
    {
        try
        {
            await using Watcher watcher = client.Watch.Open(KeyRange.Prefix(_members), new WatchOptions { StartRevision = view.Index + 1 });
            _ = await watcher.NextAsync(cancellationToken);
        }
        catch (EtcdClientException exception)
        {
            throw new RegistryUnreachableException(exception.Message, exception);
        }
    }

    public void Dispose() => client.Dispose();

    private async Task<T> AskAsync<T>(Func<CancellationToken, Task<T>> ask, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(requestLimit);
        try
        {
            return await ask(deadline.Token);
        }
        catch (EtcdClientException refused) when (refused.Code is StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.InvalidArgument)
        {
            throw new RegistryRefusal(refused.Message, "check --discovery-user and --discovery-password, and that user's rights under /_etcd/registry/");
        }
        catch (Exception exception) when (exception is EtcdClientException || (exception is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            throw new RegistryUnreachableException(exception is OperationCanceledException ? "no answer in time" : exception.Message, exception);
        }
    }
}
