using Etcd.Foundation.Files;
using Etcd.Store.AtRest;

namespace Etcd.Restoring.Offline.Restore;

/// <summary>The folder <c>member</c> of a new data directory under another name, until it is complete.</summary>
/// <remarks>It grows inside the data directory, which may be a mount point. Disposed without <see cref="Complete"/>, it and every
/// directory that was made for it disappear.</remarks>
internal sealed class DraftFolder : IDisposable
{
    private readonly IFileSystem _files;
    private readonly string _dataDirectory;
    private readonly List<string> _made = [];
    private bool _hasName, _isComplete;

    /// <exception cref="OfflineException">The disk refuses.</exception>
    public DraftFolder(IFileSystem files, string dataDirectory)
    {
        _files = files;
        _dataDirectory = Path.GetFullPath(dataDirectory);
        Member = Path.Combine(_dataDirectory, MemberLayout.RestoreDraft);
        try
        {
            MakeDirectory(Folders.Snap);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string Member { get; }

    public MemberFolders Folders => new(Path.Combine(Member, MemberLayout.Snap), Path.Combine(Member, MemberLayout.Wal));

    /// <summary>The directories that were made for it, outermost first.</summary>
    public IReadOnlyList<string> Made => _made;

    private string FinalMember => Path.Combine(_dataDirectory, MemberLayout.Member);

    /// <summary>Gives the folder its name; durable when this returns.</summary>
    public void Complete()
    {
        _files.SyncDirectory(Folders.Snap);
        _files.SyncDirectory(Member);
        _files.Rename(Member, FinalMember);
        _hasName = true;
        _files.SyncDirectory(_dataDirectory);
        foreach (string made in _made)
            _files.SyncDirectory(Path.GetDirectoryName(made)!);
        _isComplete = true;
    }

    /// <summary>Whatever happens next, nothing is deleted.</summary>
    public void Keep() => _isComplete = true;

    public void Dispose()
    {
        if (_isComplete || _made.Count == 0)
            return;
        if (_hasName)
            _files.DeleteDirectory(FinalMember); // A sync failed since.
        _files.DeleteDirectory(_made[0]);
    }

    private void MakeDirectory(string path)
    {
        if (_files.DirectoryExists(path))
            return;
        MakeDirectory(Path.GetDirectoryName(path)!);
        try
        {
            _files.CreateDirectory(path);
        }
        catch (Exception refusal) when (refusal is IOException or UnauthorizedAccessException)
        {
            throw new OfflineException($"mkdir {path}: {refusal.Message}", "choose another --data-dir, or run this as the user that owns the place", refusal);
        }
        if (!path.StartsWith(Member + Path.DirectorySeparatorChar, StringComparison.Ordinal))
            _made.Add(path);
    }
}
