using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Server.Proposals;
using Etcd.Store.Apply;

namespace Etcd.Server.Auditing;

/// <summary>The changes in a member's raft log that it proposed itself. It applies only entries that are on its own disk, so it cannot have
/// acknowledged any others. That bounds the lines that a crash has lost when these entries are not replayed.</summary>
/// <param name="StartIndex">The log begins after this entry.</param>
internal sealed record OwnChanges(ulong StartIndex, IReadOnlyList<ulong> Indexes)
{
    public static OwnChanges Find(ulong memberId, ulong startIndex, IEnumerable<Entry> entries) =>
        new(startIndex, [.. entries.Where(entry => IsChangeOf(memberId, entry)).Select(static entry => entry.Index)]);

    public long CountBetween(ulong after, ulong last) => Indexes.Count(index => index > after && index <= last);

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
