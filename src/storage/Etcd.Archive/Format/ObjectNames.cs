using System.Globalization;

namespace Etcd.Archive.Format;

/// <summary>Where each object of a timeline lies. Numbers are padded, so that names sort as they do.</summary>
public sealed class ObjectNames(int timeline)
{
    /// <summary>One page of S3's listing, so that the last segment is found with two requests.</summary>
    public const int SegmentsPerFolder = 1000;

    private const string TimelinePrefix = "timeline-", RestorePrefix = "restore-";

    public string Timeline { get; } = string.Create(CultureInfo.InvariantCulture, $"{TimelinePrefix}{timeline:D4}");

    public string Log => $"{Timeline}/log";

    public string Bases => $"{Timeline}/bases";

    public string Parts => $"{Timeline}/parts";

    public string Proofs => $"{Timeline}/proofs";

    public string Setups => $"{Timeline}/setup";

    public string Fence => $"{Timeline}/fence";

    /// <summary>Ascending. Names that are not ours are ignored.</summary>
    public static IReadOnlyList<int> TimelinesIn(IEnumerable<string> names) =>
    [
        .. NumbersIn(names.Where(static name => name.StartsWith(TimelinePrefix, StringComparison.Ordinal))
            .Select(static name => name[TimelinePrefix.Length..])).Where(static number => number is > 0 and < int.MaxValue)
            .Select(static number => (int)number),
    ];

    /// <inheritdoc cref="TimelinesIn"/>
    public static IEnumerable<long> NumbersIn(IEnumerable<string> names) => names
        .Select(static name => long.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : -1)
        .Where(static number => number is >= 0 and < 1_000_000_000_000).Order();

    /// <summary>Unique for each attempt, and ordered by index.</summary>
    public static string NewBase(Mark mark, ulong memberId) => string.Create(CultureInfo.InvariantCulture, $"{BaseAt(mark)}{memberId:x}");

    /// <summary>How the name of a base of that moment begins.</summary>
    internal static string BaseAt(Mark mark) =>
        string.Create(CultureInfo.InvariantCulture, $"{mark.Index:D20}-{mark.Time.ToUnixTimeMilliseconds()}-");

    public string LogFolder(long folder) => string.Create(CultureInfo.InvariantCulture, $"{Log}/{folder:D9}");

    public string Segment(long sequence) =>
        string.Create(CultureInfo.InvariantCulture, $"{LogFolder(sequence / SegmentsPerFolder)}/{sequence:D12}");

    public string Base(string name) => $"{Bases}/{name}";

    public string PartsOf(string baseName) => $"{Parts}/{baseName}";

    public string Part(string baseName, int number) => string.Create(CultureInfo.InvariantCulture, $"{PartsOf(baseName)}/{number:D6}");

    /// <param name="sequence">Of the last segment when the proof ended.</param>
    public string Proof(long sequence) => string.Create(CultureInfo.InvariantCulture, $"{Proofs}/{sequence:D12}");

    public string Setup(long number) => string.Create(CultureInfo.InvariantCulture, $"{Setups}/{number:D12}");

    /// <param name="sequence">Of the last segment when the restore began.</param>
    /// <remarks>Not in a folder of its own: root would create that, and the members could not empty it.</remarks>
    public string Reservation(long sequence) => string.Create(CultureInfo.InvariantCulture, $"{Timeline}/{RestorePrefix}{sequence:D12}");

    internal static bool IsReservation(string name) => name.StartsWith(RestorePrefix, StringComparison.Ordinal);
}
