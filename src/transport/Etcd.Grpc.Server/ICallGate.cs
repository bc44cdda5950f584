namespace Etcd.Grpc.Server;

/// <summary>Decides before the handler whether a call may go on.</summary>
public interface ICallGate
{
    /// <summary>Called after the request message of a single-request method was read. Must be fast and not block.</summary>
    /// <returns>OK to go on, anything else to end the call with it.</returns>
    GrpcStatus Enter(ServerCall call);

    /// <summary>Called before a large message is read, or waits for memory.</summary>
    /// <exception cref="Etcd.Protocol.Errors.EtcdException">The caller may not send one.</exception>
    ValueTask AdmitLargeAsync(ServerCall call) => default;

    /// <summary>Delays a refusal after which clients would try again at once.</summary>
    /// <returns>Null to refuse now; else a task that returns the refusal a little later.</returns>
    ValueTask<GrpcStatus>? Delay(GrpcStatus refusal) => null;

    /// <summary>What helps a client whose call is refused before its first response. Must be fast and not block.</summary>
    /// <returns>Null if the status says all there is to say.</returns>
    string? FixFor(GrpcStatus refusal) => null;
}
