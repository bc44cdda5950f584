using System.Net.Security;

namespace Etcd.Client.V2;

/// <summary>How a client of the v2 API finds, trusts and talks to a cluster.</summary>
internal sealed record V2ClientOptions
{
    /// <summary>The members: <c>http://host:port</c> or <c>https://host:port</c>; a path in front of <c>/v2</c> is kept.</summary>
    public required IReadOnlyList<Uri> Endpoints { get; init; }

    /// <summary>TLS for <c>https</c> endpoints; null: the system's authorities, and no client certificate.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>A user of the v2 API's own user database, sent with every request.</summary>
    public EtcdCredentials? Credentials { get; init; }

    /// <summary>How long one endpoint may take until its answer begins, connecting included; null: no limit. Watches never have a limit.</summary>
    public TimeSpan? AnswerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long connecting may take where no other limit applies.</summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Called before each request to the API is sent. It must be quick.</summary>
    public Action<V2SentRequest>? OnRequest { get; init; }
}

/// <summary>A request that is about to be sent to one endpoint.</summary>
/// <param name="Body">Form or JSON; null if there is none.</param>
internal sealed record V2SentRequest(string Method, string Url, string? Body);
