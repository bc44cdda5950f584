using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;

namespace Etcd.Server.Auditing;

/// <summary>The changes in a member's raft log that it proposed itself. That bounds the lines that a crash has lost when entries
/// are not replayed.</summary>
/// <param name="StartIndex">The log begins after this entry.</param>
/// <param name="UnknownAfter">The member may have acknowledged any entry after this one, because it did not wait for its disk.</param>
internal sealed record OwnChanges(ulong StartIndex, IReadOnlyList<ulong> Indexes, ulong UnknownAfter)
{
    public static OwnChanges Find(ulong memberId, ulong startIndex, IEnumerable<Entry> entries, ulong unknownAfter) => new(
        startIndex, [.. entries.Where(entry => IsChangeOf(memberId, entry)).Select(static entry => entry.Index)], unknownAfter);

    /// <summary>Finds <see cref="UnknownAfter"/>. Entries after the commit index count too, because a leader may have
    /// replaced them.</summary>
    public static ulong FindUnknown(MemberOptions options, HardState saved) => options.ServesAheadOfDisk ? saved.Commit : ulong.MaxValue;

    public long CountBetween(ulong after, ulong last) => Indexes.Count(index => index > after && index <= Math.Min(last, UnknownAfter))
        + (long)(last - Math.Min(last, Math.Max(after, UnknownAfter)));

    private static bool IsChangeOf(ulong memberId, Entry entry)
    {
        if (entry.Data.IsEmpty)
            return false;
        if (entry.Type != EntryType.Normal)
            return entry.Type == EntryType.ConfChange && RequestIdGenerator.IsOf(ConfChangeCodec.Read(entry.Data).Id, memberId);
        try
        {
            var fields = RaftRequestFields.Parse(entry.Data.Span);
            if (fields.Form == RaftRequestForm.V3)
                return RequestIdGenerator.IsOf(fields.Id, memberId) && EntryVerbs.Of((RequestKind)fields.Variant) is not null;
            Request request = Request.Parser.ParseFrom(entry.Data.Span[fields.Body]);
            return RequestIdGenerator.IsOf(request.ID, memberId) && request.Method != "SYNC" && EntryVerbs.Of(request) is not null;
        }
        catch (Exception unreadable) when (unreadable is WireFormatException or Google.Protobuf.InvalidProtocolBufferException)
        {
            return true;
        }
    }
}
