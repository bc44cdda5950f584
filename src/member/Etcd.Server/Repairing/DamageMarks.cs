using Etcd.Foundation.Files;
using Etcd.Store.AtRest;

namespace Etcd.Server.Repairing;

/// <summary>Empty files by which a member tells its next start what that cannot see for itself (docs/reference/data-directory.md).</summary>
internal sealed class DamageMarks(IFileSystem files, MemberOptions options)
{
    /// <summary>The database is damaged, perhaps by a page that would end the process that reads it.</summary>
    public bool NeedsRepair { get => files.FileExists(NeedsRepairPath); set => Set(NeedsRepairPath, value); }

    /// <summary>A hash has differed from another member's at the same revision, so only equal hashes clear this one.</summary>
    public bool HashDiffers { get => files.FileExists(HashDiffersPath); set => Set(HashDiffersPath, value); }

    /// <summary>The log lacks entries that this member has acknowledged.</summary>
    public bool HasLostEntries { get => files.FileExists(LostEntriesPath); set => Set(LostEntriesPath, value); }

    /// <summary>The damaged database that a repair has kept was encrypted. Its own header may be among what is damaged.</summary>
    public bool IsDamagedCopyEncrypted { get => files.FileExists(EncryptedCopyPath); set => Set(EncryptedCopyPath, value); }

    /// <summary>The .snap files may hold keys or accounts of the v2 API, of which the database has no copy.</summary>
    public bool HasV2Keys { get => files.FileExists(V2KeysPath); set => Set(V2KeysPath, value); }

    /// <summary>The last start had <c>--force-new-cluster</c>.</summary>
    public bool WasForced { get => files.FileExists(ForcedPath); set => Set(ForcedPath, value); }

    public string ForcedPath => PathOf(MemberLayout.Forced);

    public string V2KeysPath => PathOf(MemberLayout.HasV2Keys);

    public string LostEntriesPath => PathOf(MemberLayout.LostEntries);

    private string NeedsRepairPath => PathOf(MemberLayout.NeedsRepair);

    private string HashDiffersPath => PathOf(MemberLayout.HashDiffers);

    private string EncryptedCopyPath => PathOf(MemberLayout.DamagedDatabaseIsEncrypted);

    private string PathOf(string name) => Path.Combine(options.MemberDirectory, name);

    private void Set(string path, bool exists)
    {
        if (exists == files.FileExists(path))
            return;
        if (exists)
            files.OpenFile(path, FileOpenMode.OpenOrCreate).Dispose();
        else
            files.DeleteFile(path);
        files.SyncDirectory(options.MemberDirectory);
    }
}
