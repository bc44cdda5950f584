using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Protocol.Kv.Event.Types;

namespace Etcd.Simulation.Model;

/// <summary>What one request does to a <see cref="KeySpace"/>.</summary>
internal sealed class Execution
{
    private const long LeastTtlSeconds = 2;

    private static readonly EtcdError[] s_modelled =
        [EtcdError.Compacted, EtcdError.FutureRevision, EtcdError.KeyNotFound, EtcdError.LeaseNotFound, EtcdError.LeaseExists];

    private readonly KeySpace _before;
    private readonly List<Event> _events = [];
    private KeyValue[] _keys;

    public Execution(KeySpace before, IMessage request)
    {
        (_before, After, _keys) = (before, before, before.Keys);
        Response = request switch
        {
            RangeRequest range => Range(range),
            PutRequest put => Put(put),
            DeleteRangeRequest delete => Delete(delete),
            TxnRequest txn => Txn(txn),
            CompactionRequest compaction => Compact(compaction.Revision),
            LeaseGrantRequest grant => Grant(grant),
            LeaseRevokeRequest revoke => Revoke(revoke.ID),
            LeaseTimeToLiveRequest question => Describe(question),
            LeaseLeasesRequest =>
                new LeaseLeasesResponse { Leases = { before.Leases.Keys.Select(static id => new LeaseStatus { ID = id }) } },
            _ => null,
        };
        if (Errors.Count > 0)
            After = before;
        else if (_events.Count > 0)
            After = After with { Past = before.Past.Add(_keys), Events = _events };
    }

    public KeySpace After { get; private set; }

    /// <summary>Without headers. Null if the model does not know the request.</summary>
    public IMessage? Response { get; }

    /// <summary>The request must fail with one of these.</summary>
    public List<EtcdError> Errors { get; } = [];

    /// <summary>Whether keys and leases alone decide the error. Rights, alarms and limits are outside the model.</summary>
    public static bool Decides(EtcdError error) => s_modelled.Contains(error);

    public override string ToString() => Errors is [var first, ..] ? first.Message : $"{Response} at {After.Revision}";

    private bool Require(bool condition, EtcdError error)
    {
        if (!condition)
            Errors.Add(error);
        return condition;
    }

    private RangeResponse Range(RangeRequest request)
    {
        Require(!request.Key.IsEmpty, EtcdError.EmptyKey);
        Require(Enum.IsDefined(request.SortOrder), EtcdError.InvalidSortOption);
        bool isPast = request.Revision > 0 && Require(request.Revision >= _before.Compacted, EtcdError.Compacted)
            && Require(request.Revision <= _before.Revision, EtcdError.FutureRevision);
        return Ranges.Read(isPast ? _before.At(request.Revision)! : _keys, request);
    }

    private PutResponse Put(PutRequest request)
    {
        Range place = Ranges.Find(_keys, request.Key, ByteString.Empty);
        KeyValue? old = _keys[place].SingleOrDefault();
        Require(!request.Key.IsEmpty, EtcdError.EmptyKey);
        Require(!request.IgnoreValue || request.Value.IsEmpty, EtcdError.ValueProvided);
        Require(!request.IgnoreLease || request.Lease == 0, EtcdError.LeaseProvided);
        Require(old is not null || !(request.IgnoreValue || request.IgnoreLease), EtcdError.KeyNotFound);
        Require(request.Lease == 0 || _before.Leases.ContainsKey(request.Lease), EtcdError.LeaseNotFound);
        var pair = new KeyValue
        {
            Key = request.Key,
            Value = request.IgnoreValue && old is not null ? old.Value : request.Value,
            Lease = request.IgnoreLease && old is not null ? old.Lease : request.Lease,
            CreateRevision = old?.CreateRevision ?? _before.Revision + 1,
            ModRevision = _before.Revision + 1,
            Version = (old?.Version ?? 0) + 1,
        };
        _keys = [.. _keys.AsSpan(..place.Start), pair, .. _keys.AsSpan(place.End..)];
        _events.Add(new Event { Kv = pair });
        return new PutResponse { PrevKv = request.PrevKv ? old : null };
    }

    private DeleteRangeResponse Delete(DeleteRangeRequest request)
    {
        Require(!request.Key.IsEmpty, EtcdError.EmptyKey);
        Range place = Ranges.Find(_keys, request.Key, request.RangeEnd);
        KeyValue[] deleted = _keys[place];
        _keys = [.. _keys.AsSpan(..place.Start), .. _keys.AsSpan(place.End..)];
        foreach (KeyValue pair in deleted)
            _events.Add(new Event { Type = EventType.Delete, Kv = new() { Key = pair.Key, ModRevision = _before.Revision + 1 } });
        return new DeleteRangeResponse { Deleted = deleted.Length, PrevKvs = { request.PrevKv ? deleted : [] } };
    }

    private TxnResponse Txn(TxnRequest request)
    {
        var response = new TxnResponse { Succeeded = request.Compare.All(compare => Ranges.Holds(_before.Keys, compare)) };
        foreach (RequestOp operation in response.Succeeded ? request.Success : request.Failure)
        {
            response.Responses.Add(operation switch
            {
                { RequestRange: { } range } => new ResponseOp { ResponseRange = Range(range) },
                { RequestPut: { } put } => new ResponseOp { ResponsePut = Put(put) },
                { RequestDeleteRange: { } delete } => new ResponseOp { ResponseDeleteRange = Delete(delete) },
                _ => new ResponseOp { ResponseTxn = Txn(operation.RequestTxn) },
            });
        }
        return response;
    }

    private CompactionResponse Compact(long revision)
    {
        Require(revision > _before.Compacted, EtcdError.Compacted);
        Require(revision <= _before.Revision, EtcdError.FutureRevision);
        After = _before with { Compacted = revision };
        return new CompactionResponse();
    }

    private LeaseGrantResponse Grant(LeaseGrantRequest request)
    {
        Require(!_before.Leases.ContainsKey(request.ID), EtcdError.LeaseExists);
        After = _before with { Leases = _before.Leases.SetItem(request.ID, Math.Max(request.TTL, LeastTtlSeconds)) };
        return new LeaseGrantResponse { ID = request.ID, TTL = After.Leases[request.ID] };
    }

    private LeaseRevokeResponse Revoke(long id)
    {
        Require(_before.Leases.ContainsKey(id), EtcdError.LeaseNotFound);
        foreach (ByteString key in KeysOf(id))
            Delete(new DeleteRangeRequest { Key = key });
        After = _before with { Leases = _before.Leases.Remove(id) };
        return new LeaseRevokeResponse();
    }

    private LeaseTimeToLiveResponse Describe(LeaseTimeToLiveRequest request) => new()
    {
        ID = request.ID,
        GrantedTTL = _before.Leases.GetValueOrDefault(request.ID),
        Keys = { request.Keys ? KeysOf(request.ID) : [] },
    };

    private IEnumerable<ByteString> KeysOf(long lease) => _before.Keys.Where(pair => pair.Lease == lease).Select(static pair => pair.Key);
}
