using System.Xml.Linq;
using Etcd.Protocol.Rpc;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Etcd.Client.Extensions;

/// <summary>The keys of Data Protection, one etcd key each.</summary>
internal sealed class EtcdXmlRepository(EtcdClient client, string prefix) : IXmlRepository
{
    /// <inheritdoc/>
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        RangeResponse found = Blocking.Wait(() =>
            TimeLimit.RunAsync(client, limit => client.Kv.RangeAsync(KeyRange.Prefix(prefix), limit), CancellationToken.None));
        return [.. found.Kvs.Select(static pair => XElement.Parse(pair.Value.ToStringUtf8()))];
    }

    /// <inheritdoc/>
    /// <remarks>No element replaces another one: without a name, or with one that is taken, its key gets a random name.</remarks>
    public void StoreElement(XElement element, string? friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        string xml = element.ToString(SaveOptions.DisableFormatting), unique = $"{prefix}{friendlyName}{Guid.NewGuid()}";
        string named = string.IsNullOrEmpty(friendlyName) ? unique : prefix + friendlyName;
        Transaction store = client.Kv.Txn().If(Condition.Missing(named)).Then(Operation.Put(named, xml)).Else(Operation.Put(unique, xml));
        Blocking.Wait(() => TimeLimit.RunAsync(client, store.CommitAsync, CancellationToken.None));
    }
}
