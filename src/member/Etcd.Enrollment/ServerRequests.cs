using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Google.Protobuf;

namespace Etcd.Enrollment;

/// <summary>Changes to users and roles that a member makes by itself.</summary>
internal static class ServerRequests
{
    /// <exception cref="EtcdException">It was rejected, or there is no quorum.</exception>
    public static async Task ProposeAsServerAsync(
        this IMember member, RequestKind kind, IMessage request, CancellationToken cancellationToken)
    {
        if ((await member.ProposeAsync(kind, request.ToByteArray(), Identity.Server, cancellationToken)).Error is { } error)
            throw new EtcdException(error);
    }
}
