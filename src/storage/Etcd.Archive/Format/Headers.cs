using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Etcd.Archive.Format;

/// <summary>The JSON line of an object (docs/formats/archive.md). Names of properties are part of the format.</summary>
public interface IHeader<TSelf>
    where TSelf : IHeader<TSelf>
{
    static abstract JsonTypeInfo<TSelf> Json { get; }
}

/// <summary>Ties a raft index to a revision and to a time at which the member had applied it.</summary>
/// <param name="Since">The entries after the previous mark were committed after this time.</param>
public sealed record Mark(ulong Index, long Revision, DateTimeOffset Time, DateTimeOffset Since)
{
    /// <summary>Marks are a second apart. A mark dates its entries if they are known not to have existed this long before it.</summary>
    internal static TimeSpan Precision { get; } = TimeSpan.FromSeconds(3);

    public bool DatesItsEntries() => Time - Since <= Precision;
}

/// <summary>One history of one cluster. A restore begins the next.</summary>
/// <param name="Id">Tells apart timelines of equal number in different archives.</param>
public sealed record TimelineName(int Number, string Id, ulong ClusterId);

/// <summary>One link of a timeline's chain: consecutive entries, or none.</summary>
public sealed record SegmentHeader : IHeader<SegmentHeader>
{
    public static JsonTypeInfo<SegmentHeader> Json => HeaderJson.Default.SegmentHeader;

    public required TimelineName Timeline { get; init; }

    /// <summary>From 1, without holes.</summary>
    public required long Sequence { get; init; }

    /// <summary>Hash of the segment before; empty if there is none, or it was unreadable.</summary>
    public required string Previous { get; init; }

    public required ulong FirstIndex { get; init; }

    /// <summary>One less than <see cref="FirstIndex"/> in a segment without entries.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>Of the entry at <see cref="LastIndex"/>, so that a member recognizes its own history; empty if unknown.</summary>
    public required string Fingerprint { get; init; }

    /// <summary>The newest mark up to <see cref="LastIndex"/>.</summary>
    public required Mark Mark { get; init; }

    /// <summary>The first segment after the last gap, or the first of all.</summary>
    public required long ChainStart { get; init; }

    /// <summary>The first segment after the last gap or step back of the clock. From there on the marks' times ascend.</summary>
    public required long RunStart { get; init; }

    /// <summary>How long the timeline has been written. Pauses and jumps of the clock do not count.</summary>
    public required long AgeMilliseconds { get; init; }

    /// <summary>Of all entries in the timeline so far, uncompressed.</summary>
    public required long TotalBytes { get; init; }

    public required ulong WriterId { get; init; }

    /// <summary>The first segment from which on all are encrypted; null if this one is plain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? EncryptedSince { get; init; }

    // Stored by sharp.6: encrypted segments without this field.
    /// <summary>The names of the operator's keys that open this segment; null if it is plain, or its writer does not record them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyNames { get; init; }

    /// <summary>The first segment from which on all have these <see cref="KeyNames"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? KeysSince { get; init; }

    /// <summary>The same cluster's timeline that had vanished from the archive when this one began.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimelineName? Lost { get; init; }
}

/// <summary>A complete copy of the state: the database, then the v2 document, cut into parts.</summary>
public sealed record BaseHeader : IHeader<BaseHeader>
{
    public static JsonTypeInfo<BaseHeader> Json => HeaderJson.Default.BaseHeader;

    public required string Name { get; init; }

    public required Mark Mark { get; init; }

    /// <summary>The last segment when the copy was taken. It ends at or before the copy's index; a replay continues after it.</summary>
    public required SegmentHeader Anchor { get; init; }

    public required string AnchorHash { get; init; }

    public required long DatabaseBytes { get; init; }

    public required long V2Bytes { get; init; }

    /// <summary>The memory that this state took in its member, and will take in a replay.</summary>
    public required long StateBytes { get; init; }

    /// <summary>This and <see cref="MaxLearners"/> are the settings that the effect of an entry depends on.</summary>
    public required long MinimumLeaseSeconds { get; init; }

    public required int MaxLearners { get; init; }

    /// <summary>The operator's keys that open the database in it, joined by commas; null if that is plain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyNames { get; init; }

    /// <summary>When the database's data key was made; null if it is plain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? KeyCreated { get; init; }

    /// <summary>The last segment of each earlier timeline, by its number, when the copy was taken. It shows without a clock whether that
    /// timeline was written afterwards. Null if none was known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<int, long>? EarlierEnds { get; init; }
}

public sealed record PartHeader(string Base, int Number) : IHeader<PartHeader>
{
    public static JsonTypeInfo<PartHeader> Json => HeaderJson.Default.PartHeader;
}

/// <summary>A member restored the archive up to a mark, and compared the result with its own state.</summary>
public sealed record Proof : IHeader<Proof>
{
    public static JsonTypeInfo<Proof> Json => HeaderJson.Default.Proof;

    public required Mark Mark { get; init; }

    public required ulong MemberId { get; init; }

    /// <summary>The name of the base that it began with.</summary>
    public required string Base { get; init; }

    /// <summary>Of the timeline when the proof began.</summary>
    public required long AgeMilliseconds { get; init; }

    public required long TookMilliseconds { get; init; }

    /// <summary>Empty if the states were equal.</summary>
    public required string Failure { get; init; }

    /// <summary>The archive was sound and gave another state. Either may be wrong, so that member's must not become a base.</summary>
    public bool IsMismatch { get; init; }

    /// <summary>What this proof and earlier ones could not replay, oldest first.</summary>
    public IReadOnlyList<Hole>? Holes { get; init; }

    /// <summary>The time of the last proof that passed, which may be this one.</summary>
    public required DateTimeOffset? LastPassed { get; init; }
}

/// <summary>A segment that is missing or damaged. Nothing from there to the next base can be restored.</summary>
/// <param name="Before">The last mark that can.</param>
public sealed record Hole(long Sequence, Mark Before);

/// <summary>What a managed cluster needs beside its data. The payload is Etcd.Enrollment's.</summary>
/// <param name="Index">Its writer had applied the log at least up to here.</param>
public sealed record SetupHeader(TimelineName Timeline, long Number, ulong Index) : IHeader<SetupHeader>
{
    public static JsonTypeInfo<SetupHeader> Json => HeaderJson.Default.SetupHeader;
}

/// <summary>Tells a second <c>etcd init --from</c> where the first has brought the cluster back.</summary>
public sealed record Reservation(string Name, string PeerUrl, string Machine) : IHeader<Reservation>
{
    public static JsonTypeInfo<Reservation> Json => HeaderJson.Default.Reservation;
}

/// <summary>Tells the cluster of a timeline to stop taking writes, because a restored cluster has replaced it.</summary>
/// <param name="Id">Of the restore. An operator lifts a fence by this id, so a later fence counts again.</param>
/// <param name="Successor">The restored cluster's first member, for messages.</param>
public sealed record Fence(int Version, TimelineName Timeline, string Id, string Successor) : IHeader<Fence>
{
    public const int OwnVersion = 1;

    public static JsonTypeInfo<Fence> Json => HeaderJson.Default.Fence;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SegmentHeader))]
[JsonSerializable(typeof(BaseHeader))]
[JsonSerializable(typeof(PartHeader))]
[JsonSerializable(typeof(Proof))]
[JsonSerializable(typeof(SetupHeader))]
[JsonSerializable(typeof(Reservation))]
[JsonSerializable(typeof(Fence))]
[JsonSerializable(typeof(Claim))]
internal sealed partial class HeaderJson : JsonSerializerContext;
