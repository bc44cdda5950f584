using System.Text.Json.Serialization;

namespace Etcd.Client.V2;

/// <summary>What an operation on a key did, or an event of a watch.</summary>
internal sealed record V2Response
{
    /// <summary><c>get</c>, <c>set</c>, <c>create</c>, <c>update</c>, <c>delete</c>, <c>compareAndSwap</c>, <c>compareAndDelete</c>,
    /// <c>expire</c>.</summary>
    [JsonPropertyName("action")]
    public string Action { get => field ?? ""; init; }

    [JsonPropertyName("node")]
    public V2Node Node { get => field ?? new(); init; }

    /// <summary>The key before the operation; null if it did not exist.</summary>
    [JsonPropertyName("prevNode")]
    public V2Node? PreviousNode { get; init; }

    /// <summary>The store's index at the time of the answer.</summary>
    [JsonIgnore]
    public ulong Index { get; init; }
}

/// <summary>A key or a directory of the v2 store.</summary>
internal sealed record V2Node
{
    /// <summary>Absolute; empty for the root.</summary>
    [JsonPropertyName("key")]
    public string Key { get => field ?? ""; init; }

    /// <summary>Empty for a directory.</summary>
    [JsonPropertyName("value")]
    public string Value { get => field ?? ""; init; }

    [JsonPropertyName("dir")]
    public bool IsDirectory { get; init; }

    /// <summary>When the key expires (RFC 3339, up to nanoseconds); null: never.</summary>
    [JsonPropertyName("expiration")]
    public string? Expiration { get; init; }

    /// <summary>Seconds until the key expires; 0: never.</summary>
    [JsonPropertyName("ttl")]
    public long TimeToLiveSeconds { get; init; }

    /// <summary>The children that the request asked for; null if there are none.</summary>
    [JsonPropertyName("nodes")]
    public IReadOnlyList<V2Node>? Nodes { get; init; }

    [JsonPropertyName("createdIndex")]
    public ulong CreatedIndex { get; init; }

    [JsonPropertyName("modifiedIndex")]
    public ulong ModifiedIndex { get; init; }
}
