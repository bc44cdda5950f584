namespace Etcd.Server.Proposals;

/// <summary>Numbers requests so that no two members, and no two lives of one member, use the same number.</summary>
/// <remarks><code>
/// bits 63..48              bits 47..8                          bits 7..0
/// low bits of member id    milliseconds since 1970 at start    counter, runs over into the time
/// </code>
/// After a restart the ids are higher than all before it, unless the clock was set back, or the member has made more than 256 requests per
/// millisecond on average. Thread-safe. Format: docs/formats/disk.md#ids.</remarks>
public sealed class RequestIdGenerator
{
    private const int MemberShift = 48, TimeShift = 8;
    private const ulong MemberMask = 0xFFFF, TimeMask = 0xFF_FFFF_FFFF, SuffixMask = (1UL << MemberShift) - 1;

    private readonly ulong _prefix;
    private ulong _suffix;

    /// <param name="memberId">Of this member; only the low 16 bits count.</param>
    /// <param name="now">When this life of the member began.</param>
    public RequestIdGenerator(ulong memberId, DateTimeOffset now)
    {
        _prefix = (memberId & MemberMask) << MemberShift;
        _suffix = ((ulong)now.ToUnixTimeMilliseconds() & TimeMask) << TimeShift;
    }

    /// <summary>Whether that member made the number; one in 65 536 other members would be taken for it.</summary>
    public static bool IsOf(ulong id, ulong memberId) => id != 0 && id >> MemberShift == (memberId & MemberMask);

    /// <summary>The next number.</summary>
    public ulong Next() => _prefix | (Interlocked.Increment(ref _suffix) & SuffixMask);
}
