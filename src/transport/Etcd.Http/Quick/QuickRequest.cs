namespace Etcd.Http;

/// <summary>An HTTP request that has arrived completely and has no credentials, browser's header, transfer coding, upgrade or other
/// unusual headers.</summary>
/// <param name="method">GET, PUT, POST or DELETE.</param>
/// <param name="target">Path and query as sent: visible ASCII, beginning with a slash.</param>
/// <param name="hasForm">Whether the body is a form.</param>
public readonly ref struct QuickRequest(string method, string target, bool hasForm, ReadOnlySpan<byte> body)
{
    public string Method { get; } = method;

    public string Target { get; } = target;

    public bool HasForm { get; } = hasForm;

    /// <summary>Valid until the handler returns, not until its answer is complete.</summary>
    public ReadOnlySpan<byte> Body { get; } = body;
}
