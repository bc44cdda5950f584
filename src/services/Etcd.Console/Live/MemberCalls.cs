using System.Net.Security;
using Etcd.Api.Pipeline;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Grpc.Server;

namespace Etcd.Console.Live;

/// <summary>Calls other members over gRPC in the name of a page's user.</summary>
/// <param name="limit">For each call.</param>
internal sealed class MemberCalls(HttpCall call, SslClientAuthenticationOptions? tls, TimeSpan limit)
{
    /// <exception cref="NotSupportedException">The user has no token, or it came over TLS and would travel on in plain text.</exception>
    public async Task<T> AskAsync<T>(MemberFacts member, Func<MaintenanceClient, Task<T>> ask)
    {
        if (call.Caller is { Proof: Credentials.Certificate })
            throw new NotSupportedException("this member cannot call it with your certificate; to see all members, run: etcdctl console");
        string? token = Callers.TokenOf(call);
        bool usesTls = member.Endpoint.StartsWith("https:", StringComparison.Ordinal)
            || member.Endpoint.StartsWith("unixs:", StringComparison.Ordinal);
        if (token is not null && call.Connection.IsSecure && !usesTls)
            throw new NotSupportedException($"your token is not sent to {member.Endpoint}, which does not use TLS");
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = [member.Endpoint],
            Tls = usesTls ? tls : null,
            AuthToken = token,
            DialTimeout = TimeSpan.FromSeconds(2),
            RequestTimeout = limit,
        });
        return await ask(client.Maintenance);
    }
}
