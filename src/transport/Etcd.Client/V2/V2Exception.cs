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
