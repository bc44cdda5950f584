using Etcd.Protocol.Kv;
using EventType = Etcd.Protocol.Kv.Event.Types.EventType;

namespace Etcd.Client;

/// <summary>One change of a key, as text.</summary>
public sealed class KeyChange
{
    internal KeyChange(Event change) => Event = change;

    public string Key => Event.Kv.Key.ToStringUtf8();

    /// <summary>The new value; null if the key was deleted.</summary>
    /// <exception cref="EtcdClientException">The value is not UTF-8; its bytes are in <see cref="Event"/>.</exception>
    public string? Value => Event.Type == EventType.Delete ? null : ValueText.Read(Event.Kv);

    /// <summary>The revision of the change. Changes of one transaction have the same revision.</summary>
    public long Revision => Event.Kv.ModRevision;

    /// <summary>The server's message, with the bytes of key and value, the lease and the version.</summary>
    public Event Event { get; }

    /// <returns><c>key = value</c>, or <c>key deleted</c>.</returns>
    public override string ToString() => Event.Type == EventType.Delete ? $"{Key} deleted" : $"{Key} = {Event.Kv.Value.ToStringUtf8()}";
}
