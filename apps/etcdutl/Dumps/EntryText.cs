using Etcd.Cli.Text;
using Etcd.Foundation.GoText;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;

namespace Etcdutl.Dumps;

/// <summary>One entry of a log, told as etcd-dump-logs does.</summary>
internal sealed class EntryText
{
    private readonly Entry _entry;
    private readonly int _variant;

    /// <exception cref="WireFormatException">A change of members cannot be read.</exception>
    public EntryText(in Entry entry)
    {
        _entry = entry;
        if (entry.Type != EntryType.Normal)
        {
            Kind = "ConfigChange";
            return;
        }
        try
        {
            RaftRequestFields fields = RaftRequestFields.Parse(entry.Data.Span);
            _variant = fields.Variant;
            Kind = fields.Form == RaftRequestForm.V3 ? "InternalRaftRequest" : "Request";
            ReadOnlyMemory<byte> body = Kind == "Request"
                ? entry.Data[fields.Body]
                : UnknownFields.Remove(entry.Data, InternalRaftRequest.Descriptor);
            (Text, Json) = Kind == "Request"
                ? (Tell(Request.Parser.ParseFrom(body.Span)), MessageText.Json(Request.Descriptor, body))
                : (MessageText.Format(InternalRaftRequest.Descriptor, body), MessageText.Json(InternalRaftRequest.Descriptor, body));
        }
        catch (Exception unreadable) when (unreadable is WireFormatException or Google.Protobuf.InvalidProtocolBufferException)
        {
            (Kind, Text, Json) = ("UnknownNormal", "???", MessageText.Base64(entry.Data.Span));
        }
    }

    /// <summary>The values of <c>--entry-type</c>.</summary>
    public static string[] Kinds { get; } =
    [
        "ConfigChange", "Normal", "Request", "InternalRaftRequest", "IRRRange", "IRRPut", "IRRDeleteRange", "IRRTxn", "IRRCompaction",
        "IRRLeaseGrant", "IRRLeaseRevoke", "IRRLeaseCheckpoint",
    ];

    private string Kind { get; }

    private string Text { get; } = "";

    private string Json { get; } = "";

    public bool Is(string kind) => kind == Kind || (kind == "Normal" && _entry.Type == EntryType.Normal) || (Kind == "InternalRaftRequest" && kind == _variant switch
    {
        InternalRaftRequest.RangeFieldNumber => "IRRRange",
        InternalRaftRequest.PutFieldNumber => "IRRPut",
        InternalRaftRequest.DeleteRangeFieldNumber => "IRRDeleteRange",
        InternalRaftRequest.TxnFieldNumber => "IRRTxn",
        InternalRaftRequest.CompactionFieldNumber => "IRRCompaction",
        InternalRaftRequest.LeaseGrantFieldNumber => "IRRLeaseGrant",
        InternalRaftRequest.LeaseRevokeFieldNumber => "IRRLeaseRevoke",
        InternalRaftRequest.LeaseCheckpointFieldNumber => "IRRLeaseCheckpoint",
        _ => Kind,
    });

    /// <summary>A line of the table.</summary>
    public string Line => _entry.Type == EntryType.Normal
        ? $"{_entry.Term,4}\t{_entry.Index,10}\tnorm\t{Text}"
        : $"{_entry.Term,4}\t{_entry.Index,10}\tconf\t{string.Join(' ', Changes.Select(static change => $"method=ConfChange{change.Type} id={change.NodeId:x}"))}";

    /// <summary>The same as an object.</summary>
    public string Object
    {
        get
        {
            string content = _entry.Type != EntryType.Normal
                ? $"\"changes\":[{string.Join(',', Changes.Select(static change => $"{{\"method\":\"ConfChange{change.Type}\",\"id\":\"{change.NodeId:x}\"}}"))}]"
                : Kind == "UnknownNormal" ? $"\"data\":{Json}" : $"\"request\":{Json}";
            return $"{{\"term\":{_entry.Term},\"index\":{_entry.Index},\"type\":\"{Kind}\",{content}}}";
        }
    }

    private IReadOnlyList<ConfChangeSingle> Changes => _entry.Type == EntryType.ConfChange
        ? ConfChangeCodec.Read(_entry.Data) is { } one ? [new ConfChangeSingle(one.Type, one.NodeId)] : []
        : ConfChangeV2Codec.Read(_entry.Data).Changes;

    private static string Tell(Request request) => request.Method switch
    {
        "" => "noop",
        "SYNC" => $"method=SYNC time=\"{GoTime.Format(request.Time).TrimEnd('Z').Replace('T', ' ')} +0000 UTC\"",
        "QGET" or "DELETE" => $"method={request.Method} path={Excerpt(request.Path, 64, 64)}",
        _ => $"method={request.Method} path={Excerpt(request.Path, 64, 64)} val={Excerpt(request.Val, 128, 0)}",
    };

    private static string Excerpt(string text, int first, int last)
    {
        byte[] bytes = GoString.Encode(text);
        return first + last > bytes.Length ? GoString.Quote(bytes) : $"{GoString.Quote(bytes.AsSpan(0, first))}...{GoString.Quote(bytes.AsSpan(bytes.Length - last))}";
    }
}
