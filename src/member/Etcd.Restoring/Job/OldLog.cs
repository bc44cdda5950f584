using Etcd.Encryption;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Wire;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Store.Apply;
using Etcd.Wal;

namespace Etcd.Restoring.Job;

/// <summary>The log of the member that a restore replaces. After a crash, only it has the last acknowledged writes.</summary>
internal static class OldLog
{
    /// <summary>Counts the committed writes of keys that follow an index of that cluster.</summary>
    /// <returns>Zero also if the log is another cluster's, or cannot be read.</returns>
    public static int CountWritesAfter(IFileSystem files, MemberFolders folders, Keyring keys, ulong clusterId, ulong index)
    {
        try
        {
            if (!WriteAheadLog.Exists(files, folders.Wal))
                return 0;
            var member = StoppedMember.Read(new ReadOnlyFiles(files), folders, keys);
            return MemberMetadata.Read(member.Log.Metadata.Span).ClusterId != clusterId ? 0
                : member.Entries.Count(entry => entry.Index > index && entry.Index <= member.Log.HardState.Commit && IsWrite(entry));
        }
        catch (Exception unreadable)
            when (unreadable is IOException or UnauthorizedAccessException or CorruptException or KeyException or WireFormatException)
        {
            return 0; // Lost or damaged data is why people restore.
        }
    }

    private static bool IsWrite(Entry entry) => entry is { Type: EntryType.Normal, Data.IsEmpty: false }
        && (RequestKind)RaftRequestFields.Parse(entry.Data.Span).Variant is RequestKind.Put or RequestKind.DeleteRange or RequestKind.Txn;
}
