using System.Buffers.Binary;

namespace Etcd.Audit.Records;

/// <summary>What a request does with a key or range.</summary>
public enum KeyUse : byte
{
    /// <summary>The item is not a key but a <see cref="Detail"/>.</summary>
    None,
    Get,
    Put,
    Delete,
    Compare,
    Watch,

    /// <summary>A role gets or loses a right to it.</summary>
    Permission,

    /// <summary>It names a lock or an election.</summary>
    Name,

    /// <summary>The key existed, and is gone.</summary>
    Deleted,

    /// <summary>The first and the last of the deleted keys that were too many to list.</summary>
    DeletedBetween,
}

/// <summary>What a request is about besides keys.</summary>
public enum Detail : byte
{
    User,
    Role,
    Lease,
    Ttl,
    Member,
    PeerUrls,
    Revision,
    Action,
    Type,
    Version,
    Path,
    Name,

    /// <summary>How many rejected requests the line stands for.</summary>
    Count,
}

/// <summary>A key, a range or a detail of a <see cref="Subject"/>.</summary>
/// <remarks><code>
/// use 1 │ flags 1 │ detail 1 │ key length 2 │ end length 2 │ key, or the detail's text │ end
/// </code></remarks>
public readonly ref struct SubjectItem
{
    internal const int HeadBytes = 7;
    internal const byte SkippedFlag = 1, CutFlag = 2;

    private readonly ReadOnlySpan<byte> _bytes;

    /// <param name="bytes">Begin with the item.</param>
    internal SubjectItem(ReadOnlySpan<byte> bytes) => _bytes = bytes;

    public KeyUse Use => (KeyUse)_bytes[0];

    /// <summary>It is in a branch of a transaction that did not run.</summary>
    public bool IsSkipped => (_bytes[1] & SkippedFlag) != 0;

    /// <summary>The key or the end was longer than <see cref="Subject.MaxKeyBytes"/>.</summary>
    public bool IsCut => (_bytes[1] & CutFlag) != 0;

    public Detail Detail => (Detail)_bytes[2];

    /// <summary>Of a detail, its text.</summary>
    public ReadOnlySpan<byte> Key => _bytes.Slice(HeadBytes, KeyBytes);

    /// <summary>As in a request: empty for one key, a zero byte for no end.</summary>
    public ReadOnlySpan<byte> RangeEnd => _bytes.Slice(HeadBytes + KeyBytes, EndBytes);

    internal int Bytes => HeadBytes + KeyBytes + EndBytes;

    private int KeyBytes => BinaryPrimitives.ReadUInt16LittleEndian(_bytes[3..]);

    private int EndBytes => BinaryPrimitives.ReadUInt16LittleEndian(_bytes[5..]);
}

/// <summary>The items of a <see cref="Subject"/>; use with <c>foreach</c>.</summary>
public ref struct SubjectItems
{
    private ReadOnlySpan<byte> _rest;

    internal SubjectItems(ReadOnlySpan<byte> encoded) => _rest = encoded;

    public SubjectItem Current { get; private set; }

    public readonly SubjectItems GetEnumerator() => this;

    public bool MoveNext()
    {
        if (_rest.IsEmpty)
            return false;
        Current = new SubjectItem(_rest);
        _rest = _rest[Current.Bytes..];
        return true;
    }
}
