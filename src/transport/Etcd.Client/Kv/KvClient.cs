using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Etcd.Client.Connections;
using Etcd.Grpc;
using Etcd.Grpc.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Reading and writing keys.</summary>
/// <remarks>Where a parameter is a <see cref="KeyRange"/>, a text is a single key: <c>DeleteAsync("a")</c>.</remarks>
public sealed class KvClient : IKvClient
{
    private const int KeysPerPage = 1000;
    private const long PageBytes = 8 << 20;

    private readonly IConnection _connection;
    private readonly LeaseClient _leases;

    internal KvClient(IConnection connection, LeaseClient leases) => (_connection, _leases) = (connection, leases);

    /// <summary>The key with its value and revisions, or null if it does not exist.</summary>
    public async Task<KeyValue?> GetAsync(string key, CancellationToken cancellationToken = default)
    {
        RangeResponse response = await RangeAsync(key, cancellationToken).ConfigureAwait(false);
        return response.Kvs.Count > 0 ? response.Kvs[0] : null;
    }

    /// <summary>The value of a key as text, or null if the key does not exist.</summary>
    /// <exception cref="EtcdClientException">Also if the value is not UTF-8; read its bytes with <see cref="GetAsync"/>.</exception>
    public async Task<string?> GetStringAsync(string key, CancellationToken cancellationToken = default) =>
        await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } found ? ValueText.Read(found) : null;

    /// <summary>The value of a key, read from JSON, or the type's default value if the key does not exist.</summary>
    /// <param name="typeInfo">From a <c>JsonSerializerContext</c> of yours, so that it works without reflection.</param>
    /// <exception cref="EtcdClientException">Also if the value is not JSON of this type.</exception>
    public async Task<T?> GetJsonAsync<T>(string key, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default) =>
        await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } found ? ValueText.ReadJson(found, typeInfo) : default;

    /// <summary>Reads a range of any size at one revision.</summary>
    /// <remarks>After the first 1000 keys it asks for a stream. If the server has none, or the stream breaks, it reads the rest in pages.</remarks>
    /// <exception cref="EtcdClientException"><c>etcdserver: mvcc: required revision has been compacted</c>, if that revision is compacted in the
    /// meantime.</exception>
    public async IAsyncEnumerable<KeyValue> ReadAllAsync(KeyRange range, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var request = new RangeRequest { Key = range.Key, RangeEnd = range.End };
        await foreach (RangeResponse page in ReadPagesAsync(request, KeysPerPage, RangeAsync, cancellationToken).ConfigureAwait(false))
        {
            foreach (KeyValue pair in page.Kvs)
                yield return pair;
        }
    }

    /// <summary>All keys of a range with their values: a linearizable read at the current revision.</summary>
    public Task<RangeResponse> RangeAsync(KeyRange range, CancellationToken cancellationToken = default) =>
        RangeAsync(new RangeRequest { Key = range.Key, RangeEnd = range.End }, cancellationToken);

    /// <summary>A range read with every option that the request message has.</summary>
    public Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(KvMethods.Range, request, OptionsOf(request), cancellationToken);

    /// <summary>The same as <see cref="RangeAsync(RangeRequest, CancellationToken)"/>, as a stream of parts (etcd 3.7 and later).</summary>
    /// <remarks>Header, <c>more</c> and <c>count</c> come with the last part.</remarks>
    /// <exception cref="EtcdClientException"><c>Unimplemented</c> from an older server, before the first part.</exception>
    public async IAsyncEnumerable<RangeResponse> RangeStreamAsync(
        RangeRequest request, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (RangeStreamResponse piece in
            _connection.StreamAsync(_connection, KvMethods.RangeStream, request, Calls.Once, cancellationToken).ConfigureAwait(false))
            yield return piece.RangeResponse;
    }

    public Task<PutResponse> PutAsync(string key, string value, CancellationToken cancellationToken = default) =>
        PutAsync(TextPut(key, value), cancellationToken);

    /// <inheritdoc/>
    public Task<PutResponse> PutAsync(string key, string value, TimeSpan timeToLive, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeToLive, TimeSpan.Zero);
        return new ExpiringPut(this, _leases, TextPut(key, value), LeaseClient.Seconds(timeToLive)).RunAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task<PutResponse> PutWithLeaseAsync(string key, string value, long leaseId, CancellationToken cancellationToken = default) =>
        PutAsync(TextPut(key, value, leaseId), cancellationToken);

    /// <summary>Writes a value as JSON.</summary>
    /// <inheritdoc cref="GetJsonAsync{T}"/>
    public Task<PutResponse> PutJsonAsync<T>(string key, T value, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default)
    {
        ByteString json = UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, typeInfo));
        return PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = json }, cancellationToken);
    }

    public Task<PutResponse> PutAsync(PutRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(KvMethods.Put, request, Calls.Once, cancellationToken);

    public Task<DeleteRangeResponse> DeleteAsync(KeyRange range, CancellationToken cancellationToken = default) =>
        DeleteAsync(new DeleteRangeRequest { Key = range.Key, RangeEnd = range.End }, cancellationToken);

    public Task<DeleteRangeResponse> DeleteAsync(DeleteRangeRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(KvMethods.DeleteRange, request, Calls.Once, cancellationToken);

    /// <summary>Begins a transaction: <c>Txn().If(…).Then(…).Else(…).CommitAsync(…)</c>.</summary>
    public Transaction Txn() => new(this);

    public Task<TxnResponse> TxnAsync(TxnRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(KvMethods.Txn, request, IsReadOnly(request) ? Calls.Repeatable : Calls.Once, cancellationToken);

    /// <summary>Compacts: removes all history before a revision.</summary>
    /// <param name="isPhysical">Wait until the server has removed the data from its database.</param>
    public Task<CompactionResponse> CompactAsync(long revision, bool isPhysical, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(KvMethods.Compact, new CompactionRequest { Revision = revision, Physical = isPhysical }, Calls.Once, cancellationToken);

    /// <summary>Makes one Range call, and hands over a large response in parts while it arrives.</summary>
    /// <param name="take">Gets all parts but the last; the first has the header. The time limit applies to the wait for each part.</param>
    /// <returns>The last part, with <c>more</c> and <c>count</c>. That is all of a small response.</returns>
    internal async Task<RangeResponse> RangeInPartsAsync(
        RangeRequest request, Action<RangeResponse> take, CancellationToken cancellationToken)
    {
        RangeRequest sent = request.Clone();
        var parts = new RangeParts(sent);
        CallOptions options = OptionsOf(sent) with { TakePart = part => take(parts.Continue(part.Span)) };
        while (true)
        {
            long keysBefore = parts.PassedKeys;
            try
            {
                RangeResponse last = await _connection.SendAsync(KvMethods.Range, sent, options, cancellationToken).ConfigureAwait(false);
                return parts.Continue(last, isLast: true);
            }
            catch (EtcdClientException cutOff) when (parts.PassedKeys > keysBefore && cutOff.InnerException is RpcException
                && cutOff.Code is StatusCode.Internal or StatusCode.Canceled or StatusCode.ResourceExhausted)
            {
                // A member that is short of memory cuts off slow readers.
            }
        }
    }

    /// <summary>Reads a range at one revision: one page, then a stream. If the server has no streams, or the stream breaks, the rest is
    /// read in pages.</summary>
    /// <param name="wanted">In the order of keys, and without filters.</param>
    /// <param name="firstKeys">The size of the first page.</param>
    /// <param name="readPage">Makes a Range call.</param>
    /// <returns>The first page has the header and the <c>count</c> of the whole range.</returns>
    internal async IAsyncEnumerable<RangeResponse> ReadPagesAsync(
        RangeRequest wanted, int firstKeys, Func<RangeRequest, CancellationToken, Task<RangeResponse>> readPage,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        RangeRequest request = wanted.Clone();
        long left = wanted.Limit > 0 ? wanted.Limit : long.MaxValue, pageKeys = firstKeys;
        for (bool isFirst = true; left > 0; isFirst = false)
        {
            request.Limit = Math.Min(pageKeys, left);
            RangeResponse page = await readPage(request, cancellationToken).ConfigureAwait(false);
            yield return Pass(page);
            if (!page.More || page.Kvs.Count == 0 || left <= 0)
                yield break;
            pageKeys = Math.Clamp(page.Kvs.Count * PageBytes / page.CalculateSize(), 1, KeysPerPage);
            if (!isFirst)
                continue;
            if (request.Revision <= 0)
                request.Revision = page.Header.Revision;
            request.Limit = wanted.Limit > 0 ? left : 0;
            IAsyncEnumerator<RangeResponse> parts = RangeStreamAsync(request.Clone(), cancellationToken).GetAsyncEnumerator(cancellationToken);
            await using var closing = parts.ConfigureAwait(false);
            bool? hasPart;
            while ((hasPart = await TryMoveNextAsync(parts).ConfigureAwait(false)) == true)
                yield return Pass(parts.Current);
            if (hasPart == false)
                yield break;
        }

        RangeResponse Pass(RangeResponse page)
        {
            left -= page.Kvs.Count;
            if (page.Kvs.Count > 0)
                request.Key = After(page.Kvs[^1].Key);
            return page;
        }
    }

    private CallOptions OptionsOf(RangeRequest request) =>
        request.Serializable && _connection.Endpoints.Count == 1 ? Calls.OfThisMember : Calls.Repeatable;

    private static PutRequest TextPut(string key, string value, long leaseId = 0) => Operation.PutWithLease(key, value, leaseId).RequestPut;

    /// <summary>The smallest key after this one.</summary>
    private static ByteString After(ByteString key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. key.Span, 0]);

    /// <returns>Null if the stream has failed. If the cause lasts, the request for the next page reports it.</returns>
    private static async Task<bool?> TryMoveNextAsync(IAsyncEnumerator<RangeResponse> parts)
    {
        try
        {
            return await parts.MoveNextAsync().ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (!problem.Description.StartsWith(ClusterIdCheck.Mismatch, StringComparison.Ordinal))
        {
            return null;
        }
    }

    private static bool IsReadOnly(TxnRequest request) => AllRead(request.Success) && AllRead(request.Failure);

    private static bool AllRead(IEnumerable<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
        {
            bool reads = operation.RequestCase is RequestOp.RequestOneofCase.RequestRange
                || (operation.RequestCase is RequestOp.RequestOneofCase.RequestTxn && IsReadOnly(operation.RequestTxn));
            if (!reads)
                return false;
        }
        return true;
    }
}
