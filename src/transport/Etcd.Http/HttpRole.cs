using Microsoft.AspNetCore.Http;

namespace Etcd.Http;

/// <summary>What a listener answers over HTTP.</summary>
/// <param name="Http">Answers requests; null if the listener serves only a protocol on top of HTTP/2.</param>
public record HttpRole(RequestDelegate? Http)
{
    /// <summary>Gets small requests before <see cref="Http"/>; null if there is none.</summary>
    public IQuickHandler? Quick { get; init; }

    /// <summary>Completes when the server wants gRPC clients. Until then, those that wait for its HTTP/2 preface get none.</summary>
    public Task Ready { get; init; } = Task.CompletedTask;

    /// <summary>Its connections have a limit of their own and are evicted last, so that a full server answers health checks.</summary>
    public bool IsForMonitoring { get; init; }

    /// <summary>Whether the common name in a client's certificate is the user of its calls (<c>--client-cert-auth</c>).</summary>
    public bool CertificateNamesUser { get; init; }

    /// <summary>Is told of each connection before its first request.</summary>
    public Action<ClientConnection>? Connected { get; init; }

    /// <summary>Only a login protects the listener, so its calls are served only while authentication is on.</summary>
    public bool NeedsAuthentication { get; init; }
}
