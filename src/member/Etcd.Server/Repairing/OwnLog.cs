using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Protocol.Raft;
using Etcd.Server.Boot;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Etcd.Wal;

namespace Etcd.Server.Repairing;

/// <summary>What a member knows about itself and its cluster without its database.</summary>
/// <param name="Start">Of the entries.</param>
/// <param name="Document">The v2 store at that index or before, which has the members; empty if there is none.</param>
internal sealed record OwnLog(SnapshotMetadata Start, ReadOnlyMemory<byte> Document, WalContents Contents)
{
    public ulong MemberId => MemberMetadata.Read(Contents.Metadata.Span).NodeId;

    public ulong ClusterId => MemberMetadata.Read(Contents.Metadata.Span).ClusterId;

    public bool IsAlone => ForcedCluster.Members(Start.ConfState, Contents.Entries).SetEquals([MemberId]);

    /// <summary>The damage is in the log, which no other member can repair.</summary>
    public static bool IsHitBy(CorruptException damage) => Path.GetExtension(damage.File) == ".wal";

    public static OwnLog Read(IFileSystem files, MemberOptions options, SnapshotMetadata start, ReadOnlyMemory<byte> document) =>
        new(start, document, WalReader.Read(files, options.LogDirectory, new WalSnapshot(start.Index, start.Term), options.Keys));

    /// <summary>Where other members are or were, newest first.</summary>
    public IReadOnlyList<string> PeerUrls(MemberOptions options, IEnumerable<StoredMember> inDatabase)
    {
        IEnumerable<StoredMember> changed = Contents.Entries.Where(static entry => entry.Type == EntryType.ConfChange).Reverse()
            .Select(static entry => ConfChangeCodec.Read(entry.Data)).Where(static change => !change.Context.IsEmpty)
            .Select(static change => MemberJson.Decode(change.Context.Span, new StoredMember(change.NodeId)));
        IEnumerable<string> first = InitialCluster.TryParse(options.InitialCluster, out InitialCluster? initial, out _)
            ? initial.PeerUrlsByName.Values.SelectMany(static urls => urls)
            : [];
        return [.. changed.Concat(inDatabase).Concat(MembersAtStart()).Where(member => member.Id != MemberId)
            .SelectMany(static member => member.PeerUrls).Concat(first).Except(options.PeerUrls)];
    }

    public IReadOnlyList<StoredMember> MembersAtStart()
    {
        if (Document.IsEmpty)
            return [];
        var store = new V2Store();
        store.Recover(Document);
        return Cluster.ReadMembers(store);
    }
}
