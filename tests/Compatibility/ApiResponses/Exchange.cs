using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>A call, our member's response to it, and the circumstances.</summary>
/// <param name="Release">Of the Go member.</param>
internal sealed record Exchange(Call Call, Response Ours, Version Release, ObservedState State)
{
    public IMessage? Request { get; } = Call.Request;

    public bool IsDenied => Ours.Is(EtcdError.PermissionDenied, EtcdError.UserEmpty, EtcdError.UserNotFound) && IsRestricted;

    public bool IsUndecodable => Ours.Code == StatusCode.Internal && !Call.IsCanonical;

    /// <summary>Our member has not judged an undecodable request, so only its kind and the state can rule out a dispute.</summary>
    public bool IsSafeIfDecoded =>
        !IsRestricted && State.Alarms.Count == 0 && Call.Method is "Put" or "Range" or "LeaseRevoke" or "DeleteRange";

    public bool IsRestricted => State.IsAuthOn && Call.User != Call.Root;

    public bool IsNested => Has<RequestOp>(static operation => operation.RequestTxn is not null);

    public bool IsTextInvalid => !Call.IsCanonical && $"{Request}".Contains('\uFFFD', StringComparison.Ordinal);

    public bool HasReversedRange => Has<Compare>(static one => IsReversed(one.Key, one.RangeEnd))
        || Has<RangeRequest>(static one => IsReversed(one.Key, one.RangeEnd))
        || Has<DeleteRangeRequest>(static one => IsReversed(one.Key, one.RangeEnd));

    public bool ReadsCompactedAndFuture => Has<RangeRequest>(one => one.Revision != 0 && one.Revision < State.Known.Compacted)
        && Has<RangeRequest>(one => one.Revision > State.Known.Revision);

    public bool Writes => Has<IMessage>(static part => part is PutRequest or DeleteRangeRequest);

    /// <summary>Whether some part of the request is such a message.</summary>
    public bool Has<T>(Func<T, bool> holds) => Mutator.PartsOf(Request).OfType<T>().Any(holds);

    public bool IsBefore(int minor) => Release.Minor < minor;

    public bool Says(string text) => Ours.Error.Contains(text, StringComparison.Ordinal);

    private static bool IsReversed(ByteString key, ByteString end) =>
        end.Span is not ([] or [0]) && end.Span.SequenceCompareTo(key.Span) < 0;
}
