using System.Globalization;
using Etcd.Foundation.Files;

namespace Etcd.Foundation.Logging;

/// <summary>The full files beside a log, named as Go's etcd and Kubernetes name them: <c>etcd-2026-01-31T23-59-59.999.log</c>.</summary>
/// <remarks>A name has the time in the zone of the <c>now</c> that the caller passes.</remarks>
/// <param name="maxAgeDays">0 keeps files of any age.</param>
/// <param name="maxBackups">0 keeps any number of files.</param>
public sealed class RotatedFiles(IFileSystem files, string path, int maxAgeDays, int maxBackups)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH-mm-ss.fff";

    private readonly string _folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
    private readonly string _prefix = Path.GetFileNameWithoutExtension(path) + "-", _extension = Path.GetExtension(path);

    /// <summary>A further ending that the log's owner may add to a full file's name, such as <c>.gz</c>.</summary>
    public string Suffix { get; init; } = "";

    /// <returns>The path; null if there is none.</returns>
    public string? FindNewest() => ListNewestFirst().FirstOrDefault().Path;

    /// <summary>Renames the log.</summary>
    /// <returns>Its new path.</returns>
    public string Add(DateTimeOffset now)
    {
        // After the newest, also if the clock was set back: it must not replace a file, or be taken for the oldest.
        DateTime time = ListNewestFirst().Select(static file => file.Time.AddMilliseconds(1)).Append(now.DateTime).Max();
        string full = Path.Combine(_folder, _prefix + time.ToString(TimeFormat, CultureInfo.InvariantCulture) + _extension);
        files.Rename(path, full);
        return full;
    }

    public void RemoveOld(DateTimeOffset now)
    {
        foreach ((int newer, (string full, DateTime time)) in ListNewestFirst().Index())
        {
            if ((maxAgeDays > 0 && (now.DateTime - time).TotalDays > maxAgeDays) || (maxBackups > 0 && newer >= maxBackups))
                files.DeleteFile(full);
        }
    }

    private IEnumerable<(string Path, DateTime Time)> ListNewestFirst() => files.List(_folder)
        .Select(name => (Path: Path.Combine(_folder, name), Time: TimeOf(name, _extension) ?? TimeOf(name, _extension + Suffix) ?? default))
        .Where(static file => file.Time != default).OrderByDescending(static file => file.Time);

    private DateTime? TimeOf(string name, string ending) =>
        name.Length > _prefix.Length + ending.Length
        && name.StartsWith(_prefix, StringComparison.Ordinal) && name.EndsWith(ending, StringComparison.Ordinal)
        && DateTime.TryParseExact(
            name[_prefix.Length..^ending.Length], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime time)
            ? time
            : null;
}
