using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Membership;

namespace Etcd.Api.Services;

/// <summary>etcdserverpb.Cluster. Compat: its response headers carry no revision.</summary>
internal sealed class ClusterService(IMember member, Rights rights, ResponseHeaders headers)
{
    private const string Service = "etcdserverpb.Cluster";

    private readonly Right _mayList = rights.Legacy.ForMemberList(rights.User);

    public IEnumerable<Rpc> Routes =>
    [
        new(Service, "MemberAdd", AddAsync)
        {
            Right = rights.ForMembership(rights.AdmitPeer, ReadAddition), Cost = Costs.Small, Verb = Verbs.MemberAdd,
        },
        new(Service, "MemberRemove", RemoveAsync)
        {
            Right = rights.ForMembership(rights.Root, ReadRemoval), Cost = Costs.Small, Verb = Verbs.MemberRemove,
        },
        new(Service, "MemberUpdate", UpdateAsync)
        {
            Right = rights.ForMembership(rights.AdmitPeer, ReadUpdate), Cost = Costs.Small, Verb = Verbs.MemberUpdate,
        },
        new(Service, "MemberList", ListAsync)
        {
            Right = _mayList, Cost = Costs.Small, Verb = Verbs.MemberList, From = Readiness.HasData,
            AcceptsOldData = static call => !call.Parse(MemberListRequest.Parser).Linearizable,
        },
        new(Service, "MemberPromote", PromoteAsync) { Right = rights.RootAfterCatchingUp, Cost = Costs.Small, Verb = Verbs.MemberPromote },
    ];

    private static MembershipRequest ReadAddition(ServerCall call)
    {
        MemberAddRequest request = call.Parse(MemberAddRequest.Parser);
        return new(request.IsLearner ? MembershipAction.AddLearner : MembershipAction.Add, 0, request.PeerURLs);
    }

    private static MembershipRequest ReadRemoval(ServerCall call) =>
        new(MembershipAction.Remove, call.Parse(MemberRemoveRequest.Parser).ID, []);

    private static MembershipRequest ReadUpdate(ServerCall call)
    {
        MemberUpdateRequest request = call.Parse(MemberUpdateRequest.Parser);
        return new(MembershipAction.Update, request.ID, request.PeerURLs);
    }

    private async ValueTask<GrpcStatus> ListAsync(ServerCall call)
    {
        MemberListRequest request = call.Parse(MemberListRequest.Parser);
        if (request.Linearizable)
        {
            await member.ReadBarrierAsync(call.CancellationToken);
            // Authentication may have been enabled in what was applied meanwhile.
            if (await _mayList(call) is { } denial)
                return denial;
        }
        var response = new MemberListResponse { Header = headers.Create(0) };
        response.Members.AddRange(member.Cluster.Current.Members.Select(StoredMember.ToMessage));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> AddAsync(ServerCall call)
    {
        HashSet<ulong> before = [.. member.Cluster.Current.Members.Select(static m => m.Id)];
        IReadOnlyList<StoredMember> members = await ChangeAsync(call, ReadAddition(call));
        var response = new MemberAddResponse { Header = headers.Create(0) };
        response.Members.AddRange(members.Select(StoredMember.ToMessage));
        response.Member = response.Members.FirstOrDefault(m => !before.Contains(m.ID));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> RemoveAsync(ServerCall call)
    {
        var response = new MemberRemoveResponse { Header = headers.Create(0) };
        response.Members.AddRange((await ChangeAsync(call, ReadRemoval(call))).Select(StoredMember.ToMessage));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> UpdateAsync(ServerCall call)
    {
        var response = new MemberUpdateResponse { Header = headers.Create(0) };
        response.Members.AddRange((await ChangeAsync(call, ReadUpdate(call))).Select(StoredMember.ToMessage));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private async ValueTask<GrpcStatus> PromoteAsync(ServerCall call)
    {
        MemberPromoteRequest request = call.Parse(MemberPromoteRequest.Parser);
        var response = new MemberPromoteResponse { Header = headers.Create(0) };
        response.Members.AddRange((await ChangeAsync(
                call, new MembershipRequest(MembershipAction.Promote, request.ID, []) { Token = Callers.TokenOf(call) ?? "" }))
            .Select(StoredMember.ToMessage));
        call.WriteMessage(response);
        return GrpcStatus.Ok;
    }

    private async ValueTask<IReadOnlyList<StoredMember>> ChangeAsync(ServerCall call, MembershipRequest request) =>
        await member.ChangeMembershipAsync(request, call.CancellationToken);
}
