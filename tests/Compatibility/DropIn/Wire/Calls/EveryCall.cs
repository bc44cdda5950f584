using Etcd.Protocol.Elections;
using Etcd.Protocol.Rpc;

namespace DropIn.Wire.Calls;

/// <summary>A script that calls each method with success, with results that are empty and full, and with its usual errors.</summary>
/// <remarks>In base64, the keys k, l and m are aw==, bA== and bQ==.</remarks>
internal sealed class EveryCall(WireCaller caller, Programs programs)
{
    private const string Key = "{'key':'aw=='}", Keys = "'key':'aw==','range_end':'bQ=='", Missing = "{'key':'bQ=='}";

    public async Task RunAsync()
    {
        await caller.Member.WaitForClusterVersionAsync();
        await KeysAsync();
        await WatchesAsync();
        await LeasesAsync();
        await RecipesAsync();
        await MaintenanceAsync();
        await UsersAsync();
        await MembersAsync();
    }

    private async Task KeysAsync()
    {
        await EachAsync("Put", "{'key':'aw==','prev_kv':true}", "{'key':'aw==','value':'dg==','prev_kv':true}", "{'key':'bA=='}", "{}");
        await EachAsync("Put", "{'key':'aw==','lease':9}", "{'key':'bQ==','ignore_value':true}");
        await EachAsync("Range", Key, Missing, $"{{{Keys},'limit':1}}", $"{{{Keys},'keys_only':true}}", $"{{{Keys},'count_only':true}}");
        await EachAsync("Range", "{'key':'aw==','serializable':true}", "{'key':'aw==','revision':99}", "{}");
        const string Operations = "{'request_range':{'key':'aw=='}},{'request_put':{'key':'bA==','prev_kv':true}},"
            + "{'request_delete_range':{'key':'bQ=='}},{'request_txn':{'success':[{'request_range':{'key':'bQ=='}}]}},{'request_txn':{}}";
        await EachAsync(
            "Txn", "{}", $"{{'success':[{Operations}]}}", $"{{'compare':[{Key}],'failure':[{{'request_range':{Key}}}]}}",
            $"{{'success':[{{'request_put':{Key}}},{{'request_put':{Key}}}]}}");
        await EachAsync("DeleteRange", Missing, "{'key':'bA==','prev_kv':true}", "{}");
        await EachAsync("Compact", "{'revision':2}", "{'revision':3,'physical':true}", "{'revision':3}", "{'revision':99}");
        await EachAsync("Range", "{'key':'aw==','revision':1}");
    }

    private async Task WatchesAsync()
    {
        const string Create = "{'create_request':{'key':'aw==','watch_id':5}}";
        await caller.StreamAsync("Watch", 2, $"{{'create_request':{{{Keys},'start_revision':4,'prev_kv':true}}}}");
        await caller.StreamAsync("Watch", 2, "{'create_request':{'key':'aw==','start_revision':1}}");
        await caller.StreamAsync("Watch", 1, "{'create_request':{'key':'bA==','range_end':'aw=='}}");
        await caller.StreamAsync("Watch", 2, Create, Create);
        await caller.StreamAsync("Watch", 2, Create, "{'cancel_request':{'watch_id':5}}");
        await caller.StreamAsync("Watch", 2, Create, "{'progress_request':{}}");
    }

    private async Task LeasesAsync()
    {
        await EachAsync("LeaseLeases", "{}");
        await EachAsync("LeaseGrant", "{'ID':7,'TTL':600}", "{'ID':8,'TTL':600}", "{'TTL':600}", "{'ID':7,'TTL':1}", "{'TTL':99000000000}");
        await EachAsync("Put", "{'key':'bA==','lease':8}");
        await EachAsync("Range", "{'key':'bA=='}");
        await EachAsync("LeaseTimeToLive", "{'ID':8}", "{'ID':8,'keys':true}", "{'ID':9}");
        await EachAsync("LeaseKeepAlive", "{'ID':8}", "{'ID':9}");
        await EachAsync("LeaseLeases", "{}");
        await EachAsync("LeaseRevoke", "{'ID':8}", "{'ID':8}");
    }

    private async Task RecipesAsync()
    {
        const string Name = "{'name':'aw=='}", Owner = "'name':'aw==','key':'ay83'";
        await EachAsync("Lock", "{'name':'aw==','lease':7}", "{'name':'bA==','lease':9}");
        await EachAsync("Unlock", "{'key':'ay83'}", "{}");
        await EachAsync("Leader", Name);
        var won = (CampaignResponse)(await caller.CallAsync("Campaign", "{'name':'aw==','lease':7,'value':'dg=='}"))!;
        string leader = $"'leader':{{{Owner},'lease':7,'rev':{won.Leader.Rev}}}";
        await EachAsync("Campaign", "{'name':'bA==','lease':9}");
        await EachAsync("Proclaim", $"{{{leader},'value':'dw=='}}", "{}");
        await EachAsync("Leader", Name);
        await caller.StreamAsync("Observe", 1, Name);
        await EachAsync("Resign", $"{{{leader}}}", $"{{{leader}}}", "{}");
        await EachAsync("Proclaim", $"{{{leader}}}");
    }

    private async Task MaintenanceAsync()
    {
        var status = (StatusResponse)(await caller.CallAsync("Status"))!;
        string alarm = $"'alarm':'NOSPACE','memberID':'{status.Header.MemberId}'";
        await EachAsync("Alarm", "{}", $"{{'action':'ACTIVATE',{alarm}}}", "{}");
        await EachAsync("Status", "{}");
        await EachAsync("Put", Key);
        await EachAsync("Alarm", $"{{'action':'DEACTIVATE',{alarm}}}", $"{{'action':'DEACTIVATE',{alarm}}}");
        await EachAsync("Hash", "{}");
        await EachAsync("HashKV", "{}", "{'revision':1}", "{'revision':99}");
        await EachAsync("Defragment", "{}");
        await EachAsync("Snapshot", "{}");
        await EachAsync("MoveLeader", $"{{'targetID':'{status.Leader}'}}", "{'targetID':9}");
        await EachAsync("Downgrade", $"{{'version':'3.{Version.Parse(status.Version).Minor - 1}'}}", "{'version':'x'}");
    }

    private async Task UsersAsync()
    {
        const string Ann = "{'name':'ann'}", Role = "{'role':'r'}", Login = "{'name':'root','password':'pw'}";
        await EachAsync("AuthStatus", "{}");
        await EachAsync("AuthEnable", "{}");
        await EachAsync("Authenticate", Login);
        await EachAsync("UserList", "{}");
        await EachAsync("RoleList", "{}");
        await EachAsync("UserAdd", Login, "{'name':'ann','password':'pw'}", Login);
        await EachAsync("RoleAdd", "{'name':'r'}", "{'name':'r'}", "{}");
        await EachAsync("UserGet", Ann, "{'name':'bob'}");
        await EachAsync("RoleGet", Role, "{'role':'s'}");
        await EachAsync(
            "RoleGrantPermission", $"{{'name':'r','perm':{Key}}}", $"{{'name':'s','perm':{Key}}}",
            "{'name':'r','perm':{'permType':'WRITE','key':'bA==','range_end':'bQ=='}}");
        await EachAsync("UserGrantRole", "{'user':'root','role':'root'}", "{'user':'ann','role':'r'}", "{'user':'ann','role':'s'}");
        await EachAsync("UserChangePassword", "{'name':'ann','password':'new'}", "{'name':'bob','password':'new'}");
        await EachAsync("AuthEnable", "{}");
        await EachAsync("Authenticate", "{'name':'ann','password':'pw'}");
        await EachAsync("Range", Key);
        caller.Token = "expired.1";
        await EachAsync("Range", Key);
        await LogInAsync("{'name':'ann','password':'new'}");
        await EachAsync("Put", Key);
        await EachAsync("UserList", "{}");
        await caller.StreamAsync("Watch", 1, $"{{'create_request':{Missing}}}");
        await LogInAsync(Login);
        await EachAsync("AuthStatus", "{}");
        await EachAsync("UserGet", Ann);
        await EachAsync("RoleGet", Role);
        await EachAsync("UserList", "{}");
        await EachAsync("RoleList", "{}");
        await EachAsync("RoleRevokePermission", "{'role':'r','key':'aw=='}", "{'role':'r','key':'aw=='}");
        await EachAsync("UserRevokeRole", "{'name':'ann','role':'r'}", "{'name':'ann','role':'r'}");
        await EachAsync("RoleDelete", Role, Role);
        await EachAsync("UserDelete", Ann, Ann, "{'name':'root'}");
        await EachAsync("AuthDisable", "{}");
        caller.Token = null;
    }

    private async Task MembersAsync()
    {
        using var second = new WireMember(programs, "b");
        Plan[] plans = [caller.Member.Plan, second.Plan];
        string own = $"'peerURLs':['{plans[0].PeerUrl}']", learner = $"{{'peerURLs':['{plans[1].PeerUrl}'],'isLearner':true}}";
        ulong first = ((MemberListResponse)(await caller.CallAsync("MemberList"))!).Members[0].ID;
        await EachAsync("MemberList", "{'linearizable':true}");
        await EachAsync("MemberUpdate", $"{{'ID':'{first}',{own}}}", $"{{'ID':9,{own}}}");
        await EachAsync("MemberAdd", $"{{{own},'isLearner':true}}", "{'peerURLs':['x']}");
        string absent = $"{{'ID':'{((MemberAddResponse)(await caller.CallAsync("MemberAdd", learner))!).Member.ID}'}}";
        await EachAsync("MemberPromote", absent, $"{{'ID':'{first}'}}");
        await EachAsync("MemberRemove", absent, "{'ID':9}");

        // Go derives a member's id from its URLs and the time in seconds, and rejects the id of a removed member.
        await caller.CallUntilOkAsync("MemberAdd", learner);
        ulong added = ((MemberListResponse)(await caller.CallAsync("MemberList"))!).Members.Single(static one => one.IsLearner).ID;
        second.Plan.Complete(plans);
        second.Plan.Set(("initial-cluster-state", "existing"));
        await WireMember.StartAsync(second);
        await caller.CallUntilOkAsync("MemberPromote", $"{{'ID':'{added}'}}");
        await caller.CallUntilOkAsync("MoveLeader", $"{{'targetID':'{added}'}}");
    }

    private async Task LogInAsync(string user)
    {
        caller.Token = null;
        caller.Token = ((AuthenticateResponse)(await caller.CallAsync("Authenticate", user))!).Token;
    }

    private async Task EachAsync(string method, params string[] requests)
    {
        foreach (string request in requests)
            await caller.CallAsync(method, request);
    }
}
