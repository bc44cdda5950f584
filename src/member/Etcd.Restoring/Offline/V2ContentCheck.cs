using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.V2;
using Etcd.Wal;

namespace Etcd.Restoring.Offline;

/// <summary>Looks for what the v2 API left in a stopped member's files: Go's etcd from 3.6 on does not start with it.</summary>
/// <param name="InSnapshot">Keys, users or roles in the newest snapshot.</param>
/// <param name="InLog">Requests after it.</param>
public sealed record V2ContentCheck(bool InSnapshot, bool InLog)
{
    private const string ClusterRoot = "/0", VersionPath = "/0/version";

    /// <exception cref="OfflineException">There is no such member.</exception>
    /// <exception cref="WalException">Files of the log are missing.</exception>
    /// <exception cref="Foundation.CorruptException">A file is damaged.</exception>
    public static V2ContentCheck Run(IFileSystem files, MemberFolders folders, Keyring keys)
    {
        if (!files.DirectoryExists(folders.Wal))
            throw new OfflineException($"open {folders.Wal}: no such file or directory");
        // Compat: without a log there is nothing that a server would read.
        if (!WriteAheadLog.Exists(files, folders.Wal))
            return new V2ContentCheck(false, false);
        StoppedMember member = StoppedMember.Read(files, folders, keys);
        return new V2ContentCheck(member.Snapshot is { Data.IsEmpty: false } snapshot && HasContent(snapshot.Data), member.Entries.Any(static entry => IsV2(entry)));
    }

    private static bool HasContent(ReadOnlyMemory<byte> document)
    {
        var store = new V2Store();
        store.Recover(document);
        V2Event root = store.Get("/", recursive: true, now: 0).Event!;
        return root.Node.Nodes.Any(static node => node.Key != ClusterRoot && node.Nodes.Count > 0);
    }

    private static bool IsV2(in Entry entry)
    {
        if (entry.Type != EntryType.Normal || entry.Data.IsEmpty)
            return false;
        RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
        if (fields.Form == RaftRequestForm.V3)
            return false;
        // Two of these requests say something about the cluster, and newer servers still understand them.
        Request request = Request.Parser.ParseFrom(entry.Data[fields.Body].Span);
        bool isAboutCluster = request.Method == "PUT" && (request.Path == VersionPath || request.Path.Split('/') is ["", "0", "members", _, "attributes"]);
        return !isAboutCluster;
    }
}
