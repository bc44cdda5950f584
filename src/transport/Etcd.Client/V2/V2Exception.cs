namespace Etcd.Client.V2;

/// <summary>A request of the v2 API that was refused or not answered.</summary>
/// <remarks><see cref="Exception.Message"/> is the server's own text, or the text of Go's client.</remarks>
internal class V2Exception(string message, Exception? innerException = null) : Exception(message, innerException)
{
    /// <summary>No endpoint could be reached. False if a server answered with an error.</summary>
    public virtual bool IsUnreachable => false;
}

/// <summary>One endpoint did not answer.</summary>
internal sealed class V2EndpointException(string message, bool isUnreachable, Exception? innerException = null) : V2Exception(message, innerException)
{
    public override bool IsUnreachable => isUnreachable;
}

/// <summary>No endpoint answered.</summary>
/// <param name="failures">The failure of each endpoint, in the order in which they were tried.</param>
internal sealed class V2ClusterException(IReadOnlyList<V2EndpointException> failures)
    : V2Exception("client: etcd cluster is unavailable or misconfigured" + string.Concat(failures.Select((failure, i) => $"; error #{i}: {failure.Message}\n")))
{
    public IReadOnlyList<V2EndpointException> Failures { get; } = failures;

    public override bool IsUnreachable => Failures.All(static failure => failure.IsUnreachable);
}

/// <summary>The store refused an operation on a key.</summary>
/// <param name="code">The v2 API's error code, e.g. 100.</param>
/// <param name="description">What the code means, e.g. <c>Key not found</c>.</param>
/// <param name="reason">What the error refers to, usually the key.</param>
/// <param name="index">The store's index at that moment; 0 if the request did not reach the store.</param>
internal sealed class V2KeysException(int code, string description, string reason, ulong index) : V2Exception($"{code}: {description} ({reason}) [{index}]")
{
    /// <summary>The key does not exist.</summary>
    public const int KeyNotFound = 100;

    /// <summary>A condition did not hold.</summary>
    public const int CompareFailed = 101;

    /// <summary>The key exists already.</summary>
    public const int KeyExists = 105;

    /// <summary>A watch asked for an event older than the last thousand.</summary>
    public const int HistoryCleared = 401;

    public int Code { get; } = code;

    public string Description { get; } = description;

    public string Reason { get; } = reason;

    public ulong Index { get; } = index;
}
