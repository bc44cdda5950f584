using Etcd.Protocol.Archiving;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Encrypting;
using Etcd.Protocol.History;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Security;
using Etcd.Protocol.Space;
using Etcd.Protocol.Traffic;
using Etcd.Simulation.Rights;
using Google.Protobuf;

namespace AccessRights;

/// <summary>The methods that <see cref="RandomRights"/> does not draw. Only the first two change anything. Several fail after the check of
/// rights, because the request is empty or the member lacks the feature.</summary>
internal static class OtherCalls
{
    public static Drawn[] All { get; } =
    [
        new("Auth/AuthEnable", new AuthEnableRequest()),
        new("Auth/AuthDisable", new AuthDisableRequest()),
        new("Archive/Status", new ArchiveStatusRequest()),
        new("Archive/Unfence", new UnfenceRequest()),
        new("Certificates/Issue", new IssueRequest()),
        new("Certificates/Renew", new RenewRequest()),
        new("Certificates/Rotate", new RotateRequest()),
        new("Certificates/Keys", new KeysRequest()),
        new("Certificates/Revoke", new RevokeRequest()),
        new("Cluster/MemberAdd", new MemberAddRequest()),
        new("Encryption/Status", new EncryptionStatusRequest()),
        new("Encryption/Rotate", new EncryptionRotateRequest()),
        new("History/Find", new MomentRequest { Key = ByteString.CopyFromUtf8("a"), UnixMillis = 1 }),
        new("History/List", new HistoryRequest { Key = ByteString.CopyFromUtf8("a"), PrevKv = true }),
        new("History/List", new HistoryRequest { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFrom(0) }),
        new("History/Read", new PastRequest { Key = ByteString.CopyFromUtf8("a"), Revision = 1 }),
        new("Invitations/Invite", new InviteRequest()),
        new("Invitations/List", new ListInvitationsRequest()),
        new("Invitations/Withdraw", new WithdrawRequest()),
        new("Invitations/Review", new ReviewRequest()),
        new("Maintenance/Downgrade", new DowngradeRequest()),
        new("Monitor/Compare", new CompareDataRequest()),
        new("Monitor/Metrics", new MetricsRequest()),
        new("Security/Facts", new SecurityFactsRequest()),
        new("Space/Usage", new UsageRequest()),
        new("Traffic/Top", new TopRequest { DurationMs = 1 }),
    ];
}
