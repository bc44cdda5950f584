using Etcd.Grpc.Client;
using Google.Protobuf;

namespace Etcd.Client.Connections;

/// <summary>What the services of a client need from a connection.</summary>
internal interface IConnection : ICallInvoker, IDisposable
{
    /// <summary>The members as the user wrote them; empty for a server in the same process.</summary>
    IReadOnlyList<string> Endpoints { get; }

    /// <summary>The members that are silent or cannot be reached.</summary>
    IReadOnlyList<string> FailingEndpoints => [];

    /// <summary>Time limit of a call without one of its own; null: none.</summary>
    TimeSpan? RequestTimeout { get; }

    /// <summary>Whether it can fetch a new token.</summary>
    bool HasCredentials { get; }

    /// <summary>The auth token that calls carry; null: none.</summary>
    string? Token { get; }

    /// <summary>The cluster that calls go to, and the highest revision that any response has shown, also before a restore.
    /// Both are 0 if they are unknown.</summary>
    (ulong ClusterId, long HighestRevision) Seen { get; }

    /// <summary>How often a stream has found no connection.</summary>
    long FailedOpenings { get; }

    /// <summary>The same connection, for whole keys.</summary>
    IConnection WithoutPrefix => this;

    /// <summary>Calls that go to one member, whether or not it is among <see cref="Endpoints"/>.</summary>
    IConnection For(string endpoint);

    /// <summary>What a permission error says about the keys of its request; null: nothing.</summary>
    string? NameKeys(IMessage request) => null;

    void ReplaceEndpoints(IReadOnlyList<string> endpoints);

    /// <summary>Fetches a token if there are credentials and no token that a watch can use.</summary>
    /// <exception cref="Etcd.Grpc.RpcException">The server refused the credentials.</exception>
    Task EnsureTokenAsync(CancellationToken cancellationToken);

    /// <summary>Fetches a new token in place of the one that the server no longer accepts, unless another caller has done so.</summary>
    Task RenewTokenAsync(string? stale, CancellationToken cancellationToken);
}
