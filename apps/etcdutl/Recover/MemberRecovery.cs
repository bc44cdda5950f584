using Etcd.Archive.Format;
using Etcd.Archive.Recovery;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Offline;
using Etcd.Offline.Recover;
using Etcd.Offline.Restore;
using Etcd.Restoring;
using Etcd.Store.AtRest;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcdutl.Recover;

/// <summary>What <see cref="MemberRecovery"/> has built.</summary>
/// <param name="Content">With the revision at the end of the survivor's log.</param>
/// <param name="Revision">The raised one.</param>
internal sealed record Recovered(ulong ClusterId, StoredContent Content, V2Store V2, long Revision);

/// <summary>Builds the only member of a new cluster from a survivor, in the draft of a replacement
/// (docs/formats/disk.md#recovering).</summary>
/// <param name="self">The member of the new cluster.</param>
internal sealed class MemberRecovery(IFileSystem files, SurvivorDirectory source, StoredMember self, Keyring keys, TimeProvider clock)
{
    private const int CopyBytes = 1 << 20;

    /// <summary>The revision rises by at least this much.</summary>
    public long Bump { get; init; } = RestorePoint.UsualBump;

    /// <summary>The highest revision that any survivor may have shown.</summary>
    public long HighestRevision { get; init; }

    public Recovered Build(MemberReplacement replacement, CancellationToken cancellationToken)
    {
        MemberFolders draft = replacement.Draft;
        StoppedMember log = source.ReadLogAgain();
        Copy(source.Database, draft.Database, cancellationToken);
        ReplayedState state = new MemberReplay(files, draft.Database, keys, clock)
            .Run(log.Start.Index, log.Snapshot?.Data ?? default, log.Entries, cancellationToken);
        (long reached, ClusterView old) = (state.Kv.CurrentRevision, state.Cluster.Current);
        state.Dispose();

        Survivor survivor = source.Survivor!;
        var restore = new MemberRestore(files, draft, cancellationToken)
        {
            Keys = keys,
            // With the time, two recoveries from one survivor cannot be mistaken for each other.
            ClusterId = ClusterIdentity.ClusterId([survivor.ClusterId, self.Id, survivor.LastIndex, (ulong)clock.GetUtcNow().UtcTicks]),
            Removed = [.. old.Removed.Union(old.Members.Select(static member => member.Id)).Where(id => id != self.Id)],
        };
        StoredContent content = restore.ReadContent(source.Database) with { Revision = reached, Version = old.Version };
        long revision = RestorePoint.Raise(Math.Max(reached, HighestRevision), Bump);
        ulong clusterId = restore.Write([self], self.Name, revision, state.V2, old.Version).ClusterId;
        Claim.Restored.Write(files, replacement.DraftMember);
        cancellationToken.ThrowIfCancellationRequested();
        return new Recovered(clusterId, content, state.V2, revision);
    }

    private void Copy(string from, string to, CancellationToken cancellationToken)
    {
        using IFile original = files.OpenFile(from, FileOpenMode.Read), copy = files.OpenFile(to, FileOpenMode.Truncate);
        byte[] buffer = new byte[CopyBytes];
        for (long offset = 0; original.Read(offset, buffer) is > 0 and var read; offset += read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            copy.Write(offset, buffer.AsSpan(0, read));
        }
        copy.Sync();
    }
}
