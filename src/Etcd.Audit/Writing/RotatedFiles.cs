using System.Globalization;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;

namespace Etcd.Audit.Writing;

/// <summary>The full files beside the audit log, named as Kubernetes names them: <c>audit-2026-01-31T23-59-59.999.log</c>.</summary>
internal sealed class RotatedFiles(IFileSystem files, AuditOptions options, TimeProvider clock, Logger log)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH-mm-ss.fff";

    private readonly string _folder = Path.GetDirectoryName(Path.GetFullPath(options.Path))!;
    private readonly string _prefix = Path.GetFileNameWithoutExtension(options.Path) + "-", _extension = Path.GetExtension(options.Path);
    private volatile string? _problem;

    /// <summary>Why old files could not be deleted at the last attempt. Any thread.</summary>
    public string? Problem => _problem;

    /// <returns>Null if there is none.</returns>
    public IFile? OpenNewest() => List().OrderBy(static file => file.Time).LastOrDefault().Name is { } name
        ? files.OpenFile(Path.Combine(_folder, name), FileOpenMode.Read)
        : null;

    /// <summary>Renames the audit log.</summary>
    public void Add()
    {
        // After the newest, also if the clock was set back: it must not replace a file, or be taken for the oldest.
        DateTimeOffset time = List().Select(static file => file.Time.AddMilliseconds(1)).Append(clock.GetUtcNow()).Max();
        files.Rename(options.Path, Path.Combine(_folder, _prefix + time.ToString(TimeFormat, CultureInfo.InvariantCulture) + _extension));
        RemoveOld();
    }

    public void RemoveOld()
    {
        try
        {
            foreach ((int newer, (string name, DateTimeOffset time)) in List().OrderByDescending(static file => file.Time).Index())
            {
                bool isTooOld = options.MaxAgeDays > 0 && (clock.GetUtcNow() - time).TotalDays > options.MaxAgeDays;
                if (isTooOld || (options.MaxBackups > 0 && newer >= options.MaxBackups))
                    files.DeleteFile(Path.Combine(_folder, name));
            }
            _problem = null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log.Warn("failed to delete old audit logs", ("folder", _folder), ("error", problem.Message));
            _problem = $"cannot delete old files: {problem.Message}";
        }
    }

    private IEnumerable<(string Name, DateTimeOffset Time)> List() => files.List(_folder)
        .Select(name => (Name: name, Time: TimeOf(name))).Where(static file => file.Time != default);

    private DateTimeOffset TimeOf(string name) =>
        name.Length > _prefix.Length + _extension.Length
        && name.StartsWith(_prefix, StringComparison.Ordinal) && name.EndsWith(_extension, StringComparison.Ordinal)
        && DateTimeOffset.TryParseExact(
            name[_prefix.Length..^_extension.Length], TimeFormat, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : default;
}
