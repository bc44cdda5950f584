using Etcd.Archive.Format;

namespace Etcd.Archive.Reading;

/// <summary>Rejects plain objects that follow encrypted ones: anybody who may write to the store can make those, without a key.</summary>
/// <param name="allowsPlain">The operator has asked for them.</param>
internal sealed class PlainGuard(Timeline timeline, bool allowsPlain)
{
    // Segment n has the position 2n, and a base that follows it 2n + 1.
    private long _encryptedFrom = timeline.FollowsEncryption ? 0 : (2 * timeline.FirstEncrypted) ?? long.MaxValue;

    /// <summary>The plain objects that were admitted. No key vouches for them.</summary>
    public long Plain { get; private set; }

    public void Admit(string name, WholeObject<SegmentHeader> segment) =>
        Admit(name, 2 * segment.Header.Sequence, isEncrypted: segment.Context is not null);

    public void Admit(string name, BaseHeader header, WholeObject<PartHeader> part) =>
        Admit(name, (2 * header.Anchor.Sequence) + 1, isEncrypted: part.Context is not null);

    private void Admit(string name, long position, bool isEncrypted)
    {
        if (isEncrypted)
        {
            _encryptedFrom = Math.Min(_encryptedFrom, position);
            return;
        }
        if (position >= _encryptedFrom && !allowsPlain)
        {
            throw new ArchiveException(
                ArchiveError.Damaged,
                $"{timeline.Reader.Store.Url.TrimEnd('/')}/{name} is not encrypted, though earlier objects are: it may be forged",
                "take a moment before it. If you know that a member without --encryption-key wrote it, add --allow-plain");
        }
        Plain++;
    }
}
