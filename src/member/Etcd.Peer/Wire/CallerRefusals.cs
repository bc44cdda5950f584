using Etcd.Protocol.Errors;

namespace Etcd.Peer.Wire;

/// <summary>Why the leader refuses what another member asks for on behalf of a client: status 403, and the text of one of these.</summary>
/// <remarks>Go's members answer 500, which says nothing, and take any status but 200, 404, 408 and 412 as a failure.</remarks>
internal static class CallerRefusals
{
    private static readonly EtcdError[] s_all = [EtcdError.UserEmpty, EtcdError.UserNotFound, EtcdError.PermissionDenied, EtcdError.InvalidAuthToken];

    public static bool Include(EtcdError refusal) => s_all.Contains(refusal);

    /// <returns>Null if no refusal has this text.</returns>
    public static EtcdError? Find(string text) => Array.Find(s_all, refusal => refusal.Message == text);
}
