using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;

namespace Etcd.Client.Connections;

/// <summary>Decides whether a failed unary call is tried again, and after what pause. The rules are those of Go's client.</summary>
internal static class RetryPolicy
{
    /// <summary>Most attempts of one call, including the first.</summary>
    public const int MaxAttempts = 100;

    // The client itself creates these two errors, so the call has not been sent.
    private const string NoAddress = "there is no address available";
    private const string NoConnection = "there is no connection available";

    private const double PauseMs = 25;
    private const double PauseJitter = 0.5;

    /// <summary>A read may be repeated on any <c>Unavailable</c>; a write only if no server has accepted it.</summary>
    /// <remarks>A server that answers <c>DeadlineExceeded</c> before the client's own deadline had no leader to give the request to. It says
    /// <c>Unavailable</c> of a write that may still take effect.</remarks>
    public static bool MayRepeat(RpcException problem, CallOptions options, int endpoints) => problem.Status.Code switch
    {
        _ when endpoints > 1 && KnownErrors.Matches(problem.Status.Message, EtcdError.NotSupportedForLearner) => true, // Its code varies.
        StatusCode.Unavailable => options.IsRepeatable || problem.Status.Message is NoAddress or NoConnection
            || KnownErrors.Matches(problem.Status.Message, EtcdError.AuditUnavailable),
        StatusCode.DeadlineExceeded => IsAnswer(problem),
        _ => false,
    };

    /// <summary>Whether members answer with this code while they stop, elect a leader or cannot be reached.</summary>
    /// <remarks>Go's etcd sends <c>Unknown</c> for a dropped proposal, and version 3.4 also for an expired deadline.</remarks>
    public static bool IsTemporary(StatusCode code) =>
        code is StatusCode.Unavailable or StatusCode.Internal or StatusCode.DeadlineExceeded or StatusCode.Canceled or StatusCode.Unknown;

    /// <summary>Whether the server sent this status. The client's own has a cause or no text.</summary>
    public static bool IsAnswer(RpcException problem) =>
        problem.InnerException is global::Grpc.Core.RpcException { Status: { DebugException: null, Detail.Length: > 0 } };

    /// <summary>No pause until half of the members have been tried, then a short one, so that a cluster without a leader does not get a flood of
    /// calls.</summary>
    public static TimeSpan PauseAfter(int attempt, int endpoints)
    {
        int quorum = (endpoints / 2) + 1;
        if ((attempt + 1) % quorum != 0)
            return TimeSpan.Zero;
        double jitter = 1 + (PauseJitter * ((Random.Shared.NextDouble() * 2) - 1));
        return TimeSpan.FromMilliseconds(PauseMs * jitter);
    }
}
