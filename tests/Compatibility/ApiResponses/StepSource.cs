using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Requests;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;
using static Etcd.Protocol.Rpc.AlarmRequest.Types;

namespace ApiResponses;

/// <summary>Draws the steps of one seed.</summary>
internal sealed class StepSource
{
    /// <summary>No lease may expire during a run, because the two clusters would end it at different steps.</summary>
    private const int LeaseSeconds = 3600;

    private readonly SimRandom _chance;
    private readonly RandomRequests _requests;
    private readonly ObservedState _state;
    private int _urls;

    public StepSource(ulong seed, ObservedState state)
    {
        (_chance, _state) = (new SimRandom(seed), state);
        _requests = new RandomRequests(seed, () => state.Known, _chance);
    }

    public Step Next()
    {
        if (_chance.Chance(4))
            return new Restart(_chance.OneOf(Side.Ours, Side.Go), Kills: _chance.Chance(5000));
        (string method, IMessage request) = _chance.Below(100) switch
        {
            < 62 => OnKeys(),
            < 72 => OnLeases(),
            < 76 => ("RoleGrantPermission", Grant()),
            < 92 => OnUsers(),
            < 99 => OnAlarms(),
            _ => OnMembers(),
        };
        var call = new Call(Call.Root, method, request);
        string service = call.Descriptor.Service.Name;
        if (_chance.Chance(service is "KV" or "Lease" ? 6000 : 1000))
            call = call with { User = _chance.OneOf("user0", "user0", "user0", "user0", "user1", "") };
        // A spoiled change of the membership could cost the quorum, or name another host.
        if (service != "Cluster" && _chance.Chance(1200))
            call = call with { Bytes = new Mutator(_chance).Spoil(request) };
        return call.Request switch
        {
            LeaseGrantRequest { TTL: < LeaseSeconds } or LeaseGrantRequest { ID: 0 } => Next(),
            CompactionRequest compaction when _state.UnsafeCompactions.Contains(compaction.Revision) => Next(),
            _ => call,
        };
    }

    private (string, IMessage) OnKeys() => _chance.Below(100) switch
    {
        < 30 => ("Put", _requests.Put()),
        < 37 => ("DeleteRange", _requests.Delete()),
        < 82 => ("Txn", _requests.Txn(isReadOnly: _chance.Chance(1500))),
        < 97 => ("Range", _requests.Range()),
        97 => ("HashKV", new HashKVRequest { Revision = _chance.OneOf(0, _requests.Revision()) }),
        _ => ("Compact", new CompactionRequest { Revision = _requests.Revision(), Physical = _chance.Chance(1000) }),
    };

    private (string, IMessage) OnLeases() => _chance.Below(10) switch
    {
        < 5 => ("LeaseGrant", new LeaseGrantRequest { ID = _requests.Lease(), TTL = LeaseSeconds + _chance.Below(3) }),
        5 => ("LeaseRevoke", new LeaseRevokeRequest { ID = _requests.Lease() }),
        6 => ("LeaseKeepAlive", new LeaseKeepAliveRequest { ID = _requests.Lease() }),
        7 => ("LeaseLeases", new LeaseLeasesRequest()),
        _ => ("LeaseTimeToLive", new LeaseTimeToLiveRequest { ID = _requests.Lease(), Keys = _chance.Chance(7000) }),
    };

    /// <summary>A right on the ranges that requests use, so that roles grow, and their ranges touch and overlap.</summary>
    private AuthRoleGrantPermissionRequest Grant()
    {
        RangeRequest range = _requests.Range();
        var permission = new Permission { Key = range.Key, RangeEnd = range.RangeEnd, PermType = (Permission.Types.Type)_chance.Below(3) };
        return new AuthRoleGrantPermissionRequest { Name = "role0", Perm = permission };
    }

    /// <summary>Few requests take rights away, so that users have some most of the time.</summary>
    private (string, IMessage) OnUsers()
    {
        (string method, IMessage request) = new RandomAuthRequests(_chance).Next(maySwitch: true);
        if (request is AuthUserAddRequest added && _chance.Chance(1000))
            added.Options = new UserAddOptions { NoPassword = _chance.Chance(7000) };
        return method is "UserDelete" or "RoleDelete" or "UserRevokeRole" && _chance.Chance(7000) ? OnUsers() : (method, request);
    }

    private (string, IMessage) OnAlarms()
    {
        var request = new AlarmRequest { MemberID = 1, Alarm = _chance.Chance(2000) ? AlarmType.Corrupt : AlarmType.Nospace };
        if (_chance.Chance(500))
            request.Action = AlarmAction.Activate;
        else if (_state.Alarms.Count > 0 && _chance.Chance(3000) && _chance.Pick(_state.Alarms) is var raised)
            (request.Action, request.MemberID, request.Alarm) = (AlarmAction.Deactivate, raised.MemberID, raised.Alarm);
        else if (_chance.Chance(9000))
            return OnKeys();
        return ("Alarm", request);
    }

    /// <summary>The learners never start. Their URLs are on loopback.</summary>
    private (string, IMessage) OnMembers()
    {
        // A member's id is made of its URL and the time, so a repeated URL would have different results in the two clusters.
        string url = $"http://127.0.{++_urls / 256}.{_urls % 256}{_chance.OneOf(":1", ":1", ":1", "", ":1/a")}";
        return _chance.Below(12) switch
        {
            < 4 => ("MemberAdd", new MemberAddRequest { IsLearner = true, PeerURLs = { url } }),
            < 7 => ("MemberRemove", new MemberRemoveRequest()),
            < 9 => ("MemberUpdate", new MemberUpdateRequest { PeerURLs = { url } }),
            < 11 => ("MemberList", new MemberListRequest()),
            _ => ("Defragment", new DefragmentRequest()),
        };
    }
}
