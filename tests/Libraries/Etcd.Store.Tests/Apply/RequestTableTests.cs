using Etcd.Protocol.Errors;
using Etcd.Protocol.Membership;
using Etcd.Protocol.Raft;
using Etcd.Protocol.Rpc;
using Etcd.Store.Apply;
using Etcd.Store.Auth;
using Etcd.Store.Membership;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Etcd.Store.Tests.Apply;

/// <summary>Every variant of the protocol's InternalRaftRequest, against each gate of the state machine.</summary>
public sealed class RequestTableTests : IDisposable
{
    private static readonly FieldDescriptor[] s_variants =
        [.. InternalRaftRequest.Descriptor.Fields.InFieldNumberOrder().Where(static field => field.Name is not ("ID" or "header"))];

    private readonly Rooms _rooms = new();

    public RequestTableTests()
    {
        var add = new ConfChange(0, ConfChangeType.AddNode, 1, MemberJson.Encode(new StoredMember(1) { PeerUrls = ["http://a:1"] }));
        _rooms.Apply(new Entry(1, 1, EntryType.ConfChange, ConfChangeCodec.Encode(add, WireDialect.V37)));
    }

    public void Dispose() => _rooms.Dispose();

    [Fact]
    public void EveryVariant_IsAKindWithARow() =>
        Assert.Equal(Enum.GetValues<RequestKind>().Cast<RequestKind?>(), s_variants.Select(variant => Apply(variant, default).Kind));

    [Fact]
    public void CorruptAlarm_Rejects()
    {
        _rooms.Alarm(AlarmRequest.Types.AlarmAction.Activate, AlarmType.Corrupt);
        Assert.Equal("Range Put DeleteRange Txn Compaction LeaseGrant LeaseRevoke", RejectedWith(EtcdError.Corrupt));
    }

    [Fact]
    public void NoSpaceAlarm_Rejects()
    {
        _rooms.Alarm(AlarmRequest.Types.AlarmAction.Activate, AlarmType.Nospace);
        Assert.Equal("Put Txn LeaseGrant", RejectedWith(EtcdError.NoSpace));
    }

    [Fact]
    public void UserWithoutRights_PassesOnlyWhereGoChecksNothing()
    {
        _rooms.EnableAuth();
        _rooms.Apply(new InternalRaftRequest { LeaseGrant = new LeaseGrantRequest { ID = 7, TTL = 60 } });
        _rooms.Put("secret", lease: 7, identity: _rooms.As("root"));
        IEnumerable<FieldDescriptor> open =
            s_variants.Where(variant => Apply(variant, _rooms.As("bob")).Result.Error != EtcdError.PermissionDenied);
        Assert.Equal(
            "Compaction LeaseGrant Alarm LeaseCheckpoint Authenticate AuthStatus ClusterVersionSet ClusterMemberAttrSet DowngradeInfoSet "
                + "DowngradeVersionTest",
            Names(open));
    }

    private static string Names(IEnumerable<FieldDescriptor> variants) =>
        string.Join(' ', variants.Select(static variant => (RequestKind)variant.FieldNumber));

    private string RejectedWith(EtcdError error) => Names(s_variants.Where(variant => Apply(variant, default).Result.Error == error));

    private AppliedEntry Apply(FieldDescriptor variant, Identity identity)
    {
        var request = new InternalRaftRequest();
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k") };
        variant.Accessor.SetValue(request, (RequestKind)variant.FieldNumber switch
        {
            RequestKind.Txn => new TxnRequest { Success = { new RequestOp { RequestPut = put } } },
            RequestKind.Put => put,
            RequestKind.LeaseRevoke => new LeaseRevokeRequest { ID = 7 },
            RequestKind.ClusterVersionSet => new ClusterVersionSetRequest { Ver = "3.7.0" },
            RequestKind.ClusterMemberAttrSet => new ClusterMemberAttrSetRequest { MemberID = 1 },
            _ => variant.MessageType.Parser.ParseFrom(ByteString.Empty),
        });
        return _rooms.Apply(request, identity);
    }
}
