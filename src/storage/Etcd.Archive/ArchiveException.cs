using Etcd.Foundation;
using Etcd.Foundation.Remedies;

namespace Etcd.Archive;

public enum ArchiveError
{
    /// <summary>The folder or bucket cannot be reached, or rejects the request.</summary>
    Unavailable,

    /// <summary>An object is missing, altered or foreign.</summary>
    Damaged,

    /// <summary>The archive is sound, and does not allow what was asked for.</summary>
    Rejected,
}

/// <summary>The archive cannot be read or written.</summary>
public sealed class ArchiveException(ArchiveError error, string message, string fix, Exception? cause = null)
    : FixableException(message, fix, cause)
{
    public ArchiveError Error => error;

    /// <summary>The fix for somebody who needs the archive's content, and has no use for a new archive.</summary>
    public string FixForReader { get => field ?? Fix; init; }

    /// <summary>A retention lock or a hold keeps an object from being deleted.</summary>
    public bool IsLocked { get; init; }

    internal static ArchiveException Damaged(IObjectStore store, string name, string problem, Exception? cause = null) => new(
        ArchiveError.Damaged,
        $"{store.Url.TrimEnd('/')}/{name} {problem}",
        ShellLine.Of($"put the original object back, or choose a moment that does not need it; "
            + $"`etcdutl archive verify {store.Url}` lists all damage"),
        cause);
}
