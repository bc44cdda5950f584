using Etcd.Store.Apply;
using Etcd.Store.Backend;

namespace Etcd.Server;

/// <summary><c>--quota-backend-bytes</c>: no room once the space that the data needs and a write's cost together reach the quota (docs/formats/peer.md#quota).</summary>
/// <remarks>Free pages of the file do not count: the next writes use them.</remarks>
internal sealed class Quota(BatchingBackend backend) : IQuota
{
    private const double RoomAgainShare = 0.9;

    /// <summary>So much is free that a NOSPACE alarm may end. Less than what <see cref="HasRoomFor"/> asks for, so that the alarm does not come
    /// back with the next write.</summary>
    public bool HasRoomAgain => IsLowEnough(backend.NeededBytes);

    /// <summary>There would be room again if pages that nobody reads any more were free, which takes a commit.</summary>
    public bool NeedsCommit => !HasRoomAgain && IsLowEnough(backend.LiveBytes);

    public bool HasRoomFor(long costBytes) => costBytes == 0 || backend.NeededBytes + costBytes < backend.QuotaBytes;

    private bool IsLowEnough(long bytes) => bytes < backend.QuotaBytes * RoomAgainShare;
}
