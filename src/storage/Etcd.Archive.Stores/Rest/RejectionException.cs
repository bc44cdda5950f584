using System.Net;
using Etcd.Archive.Stores.Buckets;

namespace Etcd.Archive.Stores.Rest;

/// <summary>A server has responded with an error. The message has the status and the code, and none of the server's other text.</summary>
internal sealed class RejectionException(HttpStatusCode status, string? code)
    : Exception($"{(int)status} {(BucketErrors.IsWord(code) ? code : status)}")
{
    public HttpStatusCode Status { get; } = status;

    public string? Code { get; } = code;

    /// <summary>The response's <c>Retry-After</c> header.</summary>
    public string? RetryAfter { get; init; }

    /// <summary>The request may succeed with a new token.</summary>
    public bool IsTokenRejected { get; init; }

    /// <summary>The same request may succeed later. Azure's metadata service sends 410 while it is updated.</summary>
    public bool IsServerFault => (int)Status is 408 or 410 or 429 or 500 or 502 or 503 or 504;
}
