using Etcd.Protocol.Auth;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Requests;
using Etcd.Protocol.Rpc;
using Etcd.Store.Comparing;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>The differences that are known. Each is a <see cref="Dispute"/> or a row of docs/compat/api.md.</summary>
internal static class ListedDifferences
{
    /// <summary>Sent through Go's member, these could make the members differ.</summary>
    private static readonly (Dispute Dispute, Func<Exchange, bool> Covers)[] s_disputed =
    [
        (Dispute.NestedRights, static e => e.IsDenied && e.IsNested),
        (Dispute.PutRights, static e => e is { IsDenied: true, Request: TxnRequest } && e.Has<PutRequest>(p => p.PrevKv || p.Lease != 0)),
        (Dispute.RightsUnderAlarm, static e => e.IsDenied && e.State.Alarms.Count > 0),
        (Dispute.NestedCost, static e => e.Ours.Is(EtcdError.NoSpace) && e.IsNested),
        (Dispute.TwoAlarms, static e => e.Ours.Is(EtcdError.NoSpace, EtcdError.Corrupt) && e.State.HadTwoAlarms),
        (Dispute.PermissionRange, static e => e.Request is AuthRoleGrantPermissionRequest && e.Ours.Code == StatusCode.InvalidArgument),
        (Dispute.Password, static e => e.Request is AuthUserChangePasswordRequest { Password: "" }
            or AuthUserAddRequest { Password: "" }),
        (Dispute.Name, static e => e.IsTextInvalid),
        (Dispute.ReversedRange, static e => e is { Request: TxnRequest, IsRestricted: true, HasReversedRange: true, Writes: true }),
        (Dispute.LearnerUpdate, static e => e.Request is MemberUpdateRequest),
        (Dispute.LargeRole, static e => e.Says("revoke that, then grant it")),
    ];

    /// <summary>Our member has rejected these. Go's would crash, or change its cluster, which could then no longer be compared.</summary>
    private static readonly (string Row, Func<Exchange, bool> Covers)[] s_rejected =
    [
        ("unknown `sort_target`", static e => e.Ours.Is(EtcdError.InvalidSortOption) && e.IsBefore(6)),
        ("unknown alarm action", static e => e.Request is AlarmRequest alarm
            && !(Enum.IsDefined(alarm.Action) && Enum.IsDefined(alarm.Alarm))),
        ("raising an alarm of type `NONE`", static e =>
            e.Request is AlarmRequest { Alarm: AlarmType.None, Action: not AlarmRequest.Types.AlarmAction.Get }),
        ("a put with `ignore_value` or `ignore_lease` after", static e => e.Ours.Is(EtcdError.DuplicateKey)
            && e.Has<DeleteRangeRequest>(d => d.RangeEnd.Span is [0]) && e.Has<PutRequest>(p => p.IgnoreValue || p.IgnoreLease)),
        ("it rejects that transaction as a duplicate key", static e => e.Ours.Is(EtcdError.DuplicateKey)
            && e.Has<DeleteRangeRequest>(d => d.RangeEnd.Span is [0] && e.Has<PutRequest>(p => p.Key.Span.SequenceCompareTo(d.Key.Span) >= 0))),
        ("the other lease calls", static e => e.IsDenied && Dispute.NestedRights.Concerns(e.Release)
            && (e.Call.Method is "Compact" or "Alarm" or "MemberList" || e.Call.Descriptor.Service.Name == "Lease")
            && (e.Call.Method != "LeaseRevoke" || e.Ours.Is(EtcdError.UserEmpty))),
        ("rejected as malformed", static e => e.IsUndecodable && !e.IsSafeIfDecoded),
        ("a new password above 72 bytes", static e => e.Ours.Is(EtcdError.PasswordTooLong)),
    ];

    /// <summary>The responses differ, and the members of each cluster still agree.</summary>
    private static readonly (string Row, Func<Exchange, Response, bool> Covers)[] s_responses =
    [
        ("a message that cannot be decoded", static (e, go) => !e.Call.IsCanonical && go.Code == StatusCode.Internal),
        ("rejected as malformed", static (e, _) => e.IsUndecodable),
        ("a user who was just deleted", static (e, go) =>
            e.IsBefore(6) && e.Ours.Is(EtcdError.UserNotFound) && go.Is(EtcdError.PermissionDenied)),
        ("a maintenance call", static (e, go) => e.IsDenied && e.IsBefore(6) && go.Error.StartsWith("auth: ", StringComparison.Ordinal)),
        ("`HashKV` at the compacted revision", static (e, _) =>
            e.Request is HashKVRequest hash && (hash.Revision == 0 ? e.State.Known.Revision : hash.Revision) <= e.State.Known.Compacted),
        ("a `range_end` of length 0", static (e, _) => e is { Request: RangeRequest or TxnRequest, Writes: false, Call.IsCanonical: false }
            && e.IsBefore(7) && (e.Call.Bytes.Span.IndexOf(EmptyRangeEnd) >= 0 || e.Call.Bytes.Span.IndexOf(EmptyCompareEnd) >= 0)),
        ("a request with several faults", static (e, go) => !go.IsOk && e.Call.Descriptor.Service.Name is "Auth" or "Cluster"
            && (e.IsDenied || e.Ours.Is(EtcdError.PasswordForNoPasswordUser))),
        ("`AuthStatus`", static (e, go) => e.Call.Method == "AuthStatus" && !go.IsOk && (e.IsBefore(5) || e.IsRestricted)),
        ("a range that ends before its key", static (e, go) => e.HasReversedRange && go.Is(EtcdError.PermissionDenied)),
        ("a nested transaction that only reads", static (e, go) => e is { IsNested: true, Writes: false } && go.Is(EtcdError.Corrupt)),
        ("a request with several faults", static (e, go) => !e.Ours.IsOk && !go.IsOk && e.State.Alarms.Count > 0
            && (e.Ours.Is(EtcdError.NoSpace, EtcdError.Corrupt) || go.Is(EtcdError.NoSpace, EtcdError.Corrupt))),
        ("a request with several faults", static (e, go) => e.IsBefore(7) && go.Is(EtcdError.KeyNotFound, EtcdError.LeaseNotFound)
            && e.Ours.Is(EtcdError.LeaseNotFound, EtcdError.Compacted, EtcdError.FutureRevision)),
        ("a request with several faults", static (e, go) => e is { IsNested: true, Writes: true, ReadsCompactedAndFuture: true }
            && e.IsBefore(7) && new[] { e.Ours, go }.All(static one => one.Is(EtcdError.Compacted, EtcdError.FutureRevision))),
    ];

    /// <summary>Parts of responses that differ. Each row removes its own from a message.</summary>
    private static readonly (string Row, Action<Exchange, IMessage> Erase)[] s_parts =
    [
        ("keys that sort alike", static (e, part) =>
        {
            if (part is not RangeResponse { Count: > 12 } range
                || !e.Has<RangeRequest>(static one => one.SortTarget != RangeRequest.Types.SortTarget.Key))
            {
                return;
            }
            Responses.Sort(range.Kvs, static pair => pair.Key.ToBase64());
            if (range.More)
                range.Kvs.Clear();
        }),
        ("permissions with the same key", static (e, part) =>
        {
            if (part is not AuthRoleGetResponse { Perm: var permissions } || !e.State.MayBeUnsorted(((AuthRoleGetRequest)e.Request!).Role))
                return;
            var all = new Permission { Key = SmallBuckets.RightsOf(permissions) };
            permissions.Clear();
            permissions.Add(all);
        }),
        ("`keys_only`", static (e, part) =>
        {
            if (part is KeyValue { Value.IsEmpty: true } pair && !e.IsBefore(7))
                pair.Lease = 0;
        }),
        ("fields that later releases have added", static (e, part) =>
        {
            if (part is AlarmResponse alarms && e.IsBefore(5))
                alarms.Header = null;
            if (part is HashKVResponse hash && e.IsBefore(6))
                hash.HashRevision = 0;
        }),
    ];

    /// <summary>Texts that docs/compat/api.md must have.</summary>
    public static IEnumerable<string> Rows =>
        [.. s_rejected.Select(one => one.Row), .. s_responses.Select(one => one.Row), .. s_parts.Select(one => one.Row)];

    private static ReadOnlySpan<byte> EmptyRangeEnd => [0x12, 0];

    private static ReadOnlySpan<byte> EmptyCompareEnd => [0x82, 0x04, 0];

    /// <returns>Why the request must not go through Go's member; null if it may.</returns>
    public static string? FindBeforeSending(Exchange exchange) =>
        s_disputed.FirstOrDefault(one => one.Dispute.Concerns(exchange.Release) && one.Covers(exchange)).Dispute?.Id
        ?? s_rejected.FirstOrDefault(one => one.Covers(exchange)).Row;

    public static string? Find(Exchange exchange, Response theirs) => s_responses.FirstOrDefault(one => one.Covers(exchange, theirs)).Row
        ?? (Responses.AreEqual(exchange.Ours, theirs, part => Array.ForEach(s_parts, one => one.Erase(exchange, part))) ? "a part" : null);
}
