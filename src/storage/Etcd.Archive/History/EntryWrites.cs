using System.Text;
using Etcd.Foundation;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc.Changes;
using Google.Protobuf;

namespace Etcd.Archive.History;

/// <summary>What an entry's request may do to keys, as far as that shows without the state. Where it cannot tell, it says yes.</summary>
internal readonly struct EntryWrites
{
    private readonly RequestKind _kind;
    private readonly ReadOnlyMemory<byte> _entry, _request;

    private EntryWrites(RequestKind kind, ReadOnlyMemory<byte> entry, ReadOnlyMemory<byte> request)
    {
        _kind = kind;
        _entry = entry;
        _request = request;
    }

    /// <summary>The lease that it revokes; null for another request, or for one that cannot be read.</summary>
    public long? RevokedLease
    {
        get
        {
            try
            {
                return _kind == RequestKind.LeaseRevoke ? LeaseRevokeRequest.Parser.ParseFrom(_request.Span).ID : null;
            }
            catch (InvalidProtocolBufferException)
            {
                return null;
            }
        }
    }

    public ChangeAuthor Author
    {
        get
        {
            RaftRequestFields fields = RaftRequestFields.Parse(_entry.Span);
            string user = fields.AuthRevision == Identity.Server.AuthRevision ? "" : Encoding.UTF8.GetString(fields.UserName);
            return new ChangeAuthor
            {
                User = user,
                Cause = _kind != RequestKind.LeaseRevoke ? ChangeAuthor.Types.Cause.Request
                    : user.Length > 0 ? ChangeAuthor.Types.Cause.LeaseRevoked
                    : ChangeAuthor.Types.Cause.LeaseEnded,
            };
        }
    }

    /// <returns>Null if the entry cannot make a revision. Any other makes one at most.</returns>
    public static EntryWrites? Of(in Entry entry)
    {
        if (entry.Type != EntryType.Normal || entry.Data.IsEmpty)
            return null;
        try
        {
            RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
            return fields.Form == RaftRequestForm.V3
                && (RequestKind)fields.Variant is RequestKind.Put or RequestKind.DeleteRange or RequestKind.Txn or RequestKind.LeaseRevoke
                ? new EntryWrites((RequestKind)fields.Variant, entry.Data, entry.Data[fields.Body])
                : null;
        }
        catch (WireFormatException)
        {
            return null; // No member has applied it.
        }
    }

    public bool MayChange(ChangeQuery range) => _kind == RequestKind.LeaseRevoke
        || Has(RequestOpKind.Put, request => range.Contains(PutRequestFields.Parse(request).Key)) || MayDelete(range);

    /// <summary>Whether it can have made the first event of a change.</summary>
    public bool MayHaveMade(FoundChange change)
    {
        Event first = change.Changes.Events[0];
        if (first.Type == Event.Types.EventType.Put)
        {
            return Has(RequestOpKind.Put, request => PutRequestFields.Parse(request) is var put
                && put.Key.SequenceEqual(first.Kv.Key.Span) && (put.IgnoreValue || Crc32C.Compute(put.Value) == change.ValueCrc));
        }
        return _kind == RequestKind.LeaseRevoke
            ? change.DeletedLease is not { } lease || (lease != 0 && (RevokedLease ?? lease) == lease)
            : MayDelete(new ChangeQuery(first.Kv.Key, ByteString.Empty));
    }

    private bool MayDelete(ChangeQuery range) => Has(
        RequestOpKind.DeleteRange,
        request => DeleteRangeRequestFields.Parse(request) is var delete && range.Overlaps(delete.Key, delete.RangeEnd));

    private bool Has(RequestOpKind operation, Func<ReadOnlySpan<byte>, bool> test)
    {
        try
        {
            return _kind == RequestKind.Txn ? !RequestOpFields.FindInTxn(_request.Span, operation, test).IsEmpty
                : _kind == (operation == RequestOpKind.Put ? RequestKind.Put : RequestKind.DeleteRange) && test(_request.Span);
        }
        catch (WireFormatException)
        {
            return true;
        }
    }
}
