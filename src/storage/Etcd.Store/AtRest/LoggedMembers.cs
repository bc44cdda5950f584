using System.Text;
using Etcd.Foundation;
using Etcd.Protocol.Membership;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Membership;
using Etcd.Store.V2;
using Google.Protobuf;

namespace Etcd.Store.AtRest;

/// <summary>The members of a stopped member's cluster, by its snapshot and its log.</summary>
/// <remarks>The database does not tell: etcd 3.5 leaves promotions, names and new URLs out of it, and 3.4 keeps the members of the
/// cluster that it was restored from.</remarks>
public static class LoggedMembers
{
    /// <param name="v2Document">Of the snapshot; empty if there is none.</param>
    /// <param name="committed">The committed entries after the snapshot.</param>
    /// <param name="stored">The members in the database, which has seen the entries up to <paramref name="appliedIndex"/>.</param>
    /// <exception cref="CorruptException">The document or an entry cannot be read.</exception>
    public static IReadOnlyList<StoredMember> Read(
        ulong snapshotIndex, ReadOnlyMemory<byte> v2Document, IEnumerable<Entry> committed, IReadOnlyList<StoredMember> stored,
        ulong appliedIndex)
    {
        // etcd 3.7 may leave no document, and its database is right.
        ClusterView view = snapshotIndex > 0 ? ClusterView.Empty with { Members = stored } : ClusterView.Empty;
        if (!v2Document.IsEmpty)
        {
            var v2 = new V2Store();
            v2.Recover(v2Document);
            view = MembershipV2.Load(v2);
        }
        foreach (Entry entry in committed.Where(static entry => !entry.Data.IsEmpty))
        {
            try
            {
                view = entry.Type == EntryType.ConfChange
                    ? Change(view, ConfChangeCodec.Read(entry.Data), entry.Index <= appliedIndex ? stored : null)
                    : ReadPublication(entry.Data) is (ulong id, string name) ? Rename(view, id, name) : view;
            }
            catch (Exception damage) when (damage is FormatException or WireFormatException or InvalidProtocolBufferException)
            {
                throw new CorruptException("wal", -1, $"entry {entry.Index} cannot be read: {damage.Message}");
            }
        }
        // A restored member has its name only in the database until its first start.
        string StoredName(ulong id) => stored.FirstOrDefault(member => member.Id == id)?.Name ?? "";
        return [.. view.Members.Select(member => member.IsStarted ? member : member with { Name = StoredName(member.Id) })];
    }

    /// <param name="stored">Null if the database has not seen the change. Otherwise it has each learner that still counts.</param>
    private static ClusterView Change(ClusterView view, ConfChange change, IReadOnlyList<StoredMember>? stored)
    {
        var entry = MembershipChange.Read(change);
        int learnerLimit = stored?.All(each => each.Id != change.NodeId) == true ? 0 : entry.LearnerLimit ?? int.MaxValue;
        if (entry.Validate(view, learnerLimit) is not null)
            return view;
        return entry.MemberAfter(view) is { } member ? view.With(member) : view.Without(change.NodeId);
    }

    /// <returns>The member that publishes its name in this entry; null for any other request.</returns>
    internal static (ulong Id, string Name)? ReadPublication(ReadOnlyMemory<byte> data)
    {
        var fields = RaftRequestFields.Parse(data.Span);
        ReadOnlySpan<byte> body = data.Span[fields.Body];
        if (fields.Form != RaftRequestForm.V3)
        {
            Request request = Request.Parser.ParseFrom(body);
            return request.Method == "PUT" && MembershipV2.TryParseAttributesPath(request.Path, out ulong id)
                ? (id, MemberJson.Decode(Encoding.UTF8.GetBytes(request.Val), new StoredMember(id)).Name)
                : null;
        }
        if ((RequestKind)fields.Variant != RequestKind.ClusterMemberAttrSet)
            return null;
        ClusterMemberAttrSetRequest published = ClusterMemberAttrSetRequest.Parser.ParseFrom(body);
        return (published.MemberID, published.MemberAttributes?.Name ?? "");
    }

    private static ClusterView Rename(ClusterView view, ulong id, string name) =>
        view.Find(id) is { } member ? view.With(member with { Name = name }) : view;
}
