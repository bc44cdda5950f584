using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Etcd.Foundation.Files;
using Etcd.Store.AtRest;

namespace Etcd.Archive.Format;

/// <summary>The file by which a member remembers which timeline is its cluster's (docs/formats/archive.md#the-claim).</summary>
/// <param name="Timeline">Null in a restored member: its cluster may begin a new timeline.</param>
/// <param name="Former">The timeline that the cluster left by <c>--force-new-cluster</c>, which keeps its id and its log.</param>
public sealed record Claim(int Version, TimelineName? Timeline, TimelineName? Former = null)
{
    /// <summary>In the folder <c>member</c> of the data directory.</summary>
    public const string FileName = MemberLayout.ArchiveClaim;

    private const int MostBytes = 1024;

    public static Claim Restored { get; } = new(ArchiveObject.Version, Timeline: null);

    /// <summary>The place of <see cref="Timeline"/>, as <see cref="HashOf"/> gives it; null if unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? UrlHash { get; init; }

    /// <summary>Timelines that this cluster wrote before, oldest first. One comes back when its share is mounted again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<TimelineName>? Earlier { get; init; }

    /// <summary>A hash of where the member ran when it wrote this; null if unknown. At another place the file is a copy's.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Place { get; init; }

    /// <summary>Where the archive ended when this cluster was restored, as <see cref="CodeOf"/> gives it; null if it has not looked yet.
    /// If the archive has grown since, the original is alive.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? After { get; init; }

    /// <summary>For a cluster that was restored from <paramref name="former"/>.</summary>
    /// <param name="end">Of the archive's newest timeline.</param>
    /// <remarks>If the archive looks empty at the first start, the new timeline must not take the number of the restored one.</remarks>
    public static Claim RestoredFrom(string url, TimelineName former, Hashed<SegmentHeader> end) =>
        Restored with { Former = former, UrlHash = HashOf(url), After = CodeOf(end) };

    /// <summary>Names the last segment of an archive. It is outdated as soon as anybody writes there.</summary>
    public static string CodeOf(Hashed<SegmentHeader> end) => $"{end.Header.Timeline.Number}-{end.Header.Sequence}-{end.Hash[..8]}";

    /// <summary>Stands in <see cref="After"/> for any end of a fenced timeline: a last segment may have been on its way.</summary>
    public static string CodeOfFenced(TimelineName timeline) => $"{timeline.Number}-fenced";

    public static string HashOf(string url) => ArchiveObject.HashOf(Encoding.UTF8.GetBytes(url.TrimEnd('/')))[..8];

    /// <returns>Null if there is none, or it is unreadable: such a member only continues what it can compare with its log.</returns>
    public static Claim? Read(IFileSystem files, string memberDirectory)
    {
        try
        {
            return Parse(WholeFile.Read(files, Path.Combine(memberDirectory, FileName), MostBytes));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <returns>Null if that is not a claim of this version.</returns>
    public static Claim? Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            Claim? claim = json.Length is 0 or > MostBytes ? null : JsonSerializer.Deserialize(json, HeaderJson.Default.Claim);
            return claim?.Version == ArchiveObject.Version ? claim : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, HeaderJson.Default.Claim);

    public void Write(IFileSystem files, string memberDirectory)
    {
        WholeFile.Replace(files, Path.Combine(memberDirectory, FileName), ToJson());
        files.SyncDirectory(memberDirectory);
    }
}
