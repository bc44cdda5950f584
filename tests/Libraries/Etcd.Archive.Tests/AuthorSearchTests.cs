using Etcd.Archive.Format;
using Etcd.Archive.History;
using Etcd.Foundation;
using Etcd.Protocol.History;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Store.Mvcc.Changes;
using Google.Protobuf;

namespace Etcd.Archive.Tests;

public sealed class AuthorSearchTests
{
    private const long FirstRevision = 100, KeysLease = 7;

    /// <param name="entries">Each is a user and a request: a put of the key with a value, of another key, a delete, or the revocation of a
    /// lease.</param>
    /// <param name="revisions">How many of them have made a revision.</param>
    /// <param name="change">The value that was put, or <c>delete</c>.</param>
    /// <param name="place">Which of the revisions that is, from 1.</param>
    [Theory]
    [InlineData("ann:put=1 bob:put=2", 2, "2", 2, "bob")]
    [InlineData("ann:put=1 bob:put=1 ann:put=1", 3, "1", 2, "bob")]
    [InlineData("ann:txn=1 bob:txn=2", 1, "2", 1, "bob")]
    [InlineData("ann:txn=1 ann:txn=1 bob:other", 2, "1", 1, "ann")]
    [InlineData("ann:txn=1 bob:txn=1", 1, "1", 1, null)]
    [InlineData("ann:delete bob:delete", 1, "delete", 1, null)]
    [InlineData("ann:delete cy:other bob:delete", 2, "delete", 1, "ann")]
    [InlineData("ann:revoke=8 bob:revoke=7", 1, "delete", 1, "bob")]
    [InlineData("ann:delete bob:revoke=7", 1, "delete", 1, null)]
    [InlineData("ann:other", 1, "1", 1, null)]
    public void Author_AmongTheEntriesOfASecond_IsNamedOnlyWithoutDoubt(
        string entries, int revisions, string change, int place, string? user)
    {
        string[] words = entries.Split(' ');
        var changes = new RevisionChanges { Revision = FirstRevision + place };
        changes.Events.Add(new Event
        {
            Type = change == "delete" ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
            Kv = new KeyValue { Key = Bytes("k") },
        });
        var search = new AuthorSearch(
            [new FoundChange(changes, Crc32C.Compute(Bytes(change).Span), KeysLease)],
            new Mark(0, FirstRevision, default, default), new Mark((ulong)words.Length, FirstRevision + revisions, default, default));

        foreach ((int i, string word) in words.Index())
            search.Read(new Entry(1, (ulong)i + 1, EntryType.Normal, RequestOf(word).ToByteArray()));
        search.Finish();

        Assert.Equal(user, changes.Author?.User);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static InternalRaftRequest RequestOf(string word)
    {
        string[] parts = word.Split(':', '=');
        var put = new PutRequest { Key = Bytes(parts[1] == "other" ? "other" : "k"), Value = Bytes(parts[^1]) };
        return new InternalRaftRequest
        {
            Header = new RequestHeader { Username = parts[0], AuthRevision = 1 },
            Put = parts[1] is "put" or "other" ? put : null,
            Txn = parts[1] == "txn" ? new TxnRequest { Failure = { new RequestOp { RequestPut = put } } } : null,
            DeleteRange = parts[1] == "delete" ? new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("z") } : null,
            LeaseRevoke = parts[1] == "revoke" ? new LeaseRevokeRequest { ID = parts[2][0] - '0' } : null,
        };
    }
}
