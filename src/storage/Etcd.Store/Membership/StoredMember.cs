namespace Etcd.Store.Membership;

/// <summary>One member of the cluster. Immutable.</summary>
public sealed record StoredMember(ulong Id)
{
    /// <summary>Empty until the member has started and published itself.</summary>
    public string Name { get; init; } = "";

    public IReadOnlyList<string> PeerUrls { get; init; } = [];

    /// <summary>Empty until the member has started and published itself.</summary>
    public IReadOnlyList<string> ClientUrls { get; init; } = [];

    public bool IsLearner { get; init; }

    public bool IsStarted => Name.Length > 0;

    /// <summary>As the API lists it.</summary>
    public static Protocol.Rpc.Member ToMessage(StoredMember stored) => new()
    {
        ID = stored.Id,
        Name = stored.Name,
        PeerURLs = { stored.PeerUrls },
        ClientURLs = { stored.ClientUrls },
        IsLearner = stored.IsLearner,
    };
}
