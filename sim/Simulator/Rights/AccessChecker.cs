using System.Text;
using Etcd.Protocol.Elections;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Google.Protobuf;

namespace Etcd.Simulation.Rights;

/// <summary>Keeps the model of rights in step with the log, and gives the <see cref="AccessJudge"/> every entry, response and event.
/// </summary>
internal sealed class AccessChecker(World world)
{
    private readonly List<Access> _states = [Access.Empty];

    public Access Newest => _states[^1];

    /// <summary>The state after each index.</summary>
    public IReadOnlyList<Access> States => _states;

    public TokenLives Tokens { get; } = new();

    /// <summary>Adds the state after the next entry.</summary>
    /// <param name="keys">Before the entry.</param>
    /// <param name="logged">Null unless it is a request of the v3 API.</param>
    /// <param name="isKnown">False if the member was killed before it could report how the entry ended.</param>
    public void Add(KeySpace keys, InternalRaftRequest? logged, EtcdError? error, bool isKnown = true) =>
        _states.Add(logged is not null && RequestOf(logged) is { } request
            ? Execute(new Moment(keys, Newest), logged.Header?.Username ?? "", request, error, isKnown)
            : Newest);

    /// <inheritdoc cref="Checkers.StateChecker.Continue"/>
    public void Continue(int index, Access access)
    {
        _states.Clear();
        _states.AddRange(Enumerable.Repeat(access, index + 1));
    }

    /// <summary>Notes what a member knows when a call reaches it.</summary>
    public OpenCall Begin(SimMember machine, Login who) =>
        new(machine, who, machine.Ports!.ApiOptions!.AdmitsLegacyClients, (int)machine.Running!.AppliedIndex,
            (int)world.States.PublishedIndex, Tokens.Begin(machine, who), machine.Running.HasLeader);

    /// <returns>The token's credentials if the call was a login.</returns>
    public Login? End(OpenCall call, IMessage request, IMessage? response, EtcdError? error)
    {
        Login who = call.Who with { Alive = call.Use.End(isAccepted: error is null && UsesTheToken(call, request)) };
        if (!world.Plan.ChangesUsers)
            return null;
        // Each member judges tokens by itself, and these two errors tell a client to log in again.
        EtcdError? denial = AccessJudge.FindDenial(error?.Message);
        bool isLocal = (AccessJudge.IsCheckedLocally(request) && response is not LeaseTimeToLiveResponse { Keys.Count: > 0 })
            || denial == EtcdError.AuthOldRevision || denial == EtcdError.InvalidAuthToken;
        bool isOpen = call.AdmitsLegacyClients && AccessJudge.IsOpenToLegacyClients(request) && error != EtcdError.PermissionDenied;
        int first = isLocal ? call.Applied : call.Published;
        string? Judge(Moment[] during) => AccessJudge.JudgeCall(during, isOpen ? Login.Root : who, request, response, error);
        if (ExcuseFor(call, request, denial) is { } excuse && During(first) is [_, ..] strictly && Judge(strictly) is not null)
        {
            world.Excuses.Add(excuse);
            if (excuse == Excuse.ForwardedToken)
                who = who with { Alive = Verdict.Either };
            else
                first = call.Applied;
        }
        Check(call, first, Judge);
        if ((request, response) is not (AuthenticateRequest login, AuthenticateResponse { Token: var token }))
            return null;
        Access[] issuedIn = [.. _states.Skip(first).Distinct().Where(state => state.Execute(login)!.Error is null)];
        Tokens.Issued(token, call.Use);
        return new Login(world.Plan.SignsTokens ? Proof.SignedToken : Proof.SimpleToken, login.Name, token, issuedIn);
    }

    /// <summary>For each message of RangeStream and Observe.</summary>
    /// <param name="since">The member's index before it has checked this message.</param>
    public void Streamed(OpenCall call, int since, IMessage request, IMessage message)
    {
        Login who = call.WhoNow;
        if (message is LeaderResponse leader)
            Check(call, since, states => StreamJudge.JudgeLeader(states, who, (LeaderRequest)request, leader));
        else if (world.Plan.ChangesUsers)
            Check(call, since, states => StreamJudge.JudgeChunk(states, who, (RangeRequest)request, (RangeStreamResponse)message));
    }

    /// <summary>For the error that ends a stream after some messages.</summary>
    /// <inheritdoc cref="Streamed"/>
    public void CutOff(OpenCall call, int since, IMessage request, EtcdError error)
    {
        Login who = call.WhoNow;
        if (AccessJudge.FindDenial(error.Message) is not null)
            Check(call, since, states => AccessJudge.JudgeCall(states, who, request, response: null, error));
    }

    /// <param name="judge">Gets the states from the index <paramref name="first"/> on, and returns what is wrong.</param>
    public void Check(OpenCall call, int first, Func<Moment[], string?> judge)
    {
        string? Judge() => During(first) is [_, ..] during ? judge(during) : null;

        void Report()
        {
            if (Judge() is { } wrong)
                world.Findings.Add("rights: wrong response", $"{call.Machine.Name}, at index {call.Applied} of {call.Published}: {wrong}");
        }

        // A member that is preempted in an entry has shown its effect, which the model gets when that entry ends.
        if (!world.Plan.Preempts)
            Report();
        else if (Judge() is not null)
            world.States.JudgeWithNextState(Report);
    }

    private static Excuse? ExcuseFor(OpenCall call, IMessage request, EtcdError? denial) => request switch
    {
        MemberPromoteRequest when denial == EtcdError.InvalidAuthToken => Excuse.ForwardedToken,
        MemberAddRequest or MemberRemoveRequest or MemberUpdateRequest or MemberPromoteRequest or DowngradeRequest
            when denial is not null && (!call.HadLeader || call.Machine.Running is not { HasLeader: true }) => Excuse.DeniedWithoutLeader,
        _ => null,
    };

    private Access Execute(Moment before, string user, IMessage request, EtcdError? error, bool isKnown)
    {
        string? wrong = AccessJudge.JudgeEntry(before, user, request, error);
        AccessResult? expected = wrong is null && error is null ? before.Access.Execute(request) : null;
        if (expected?.Error is { } missed)
            wrong = $"{request.Descriptor.Name} {request} should end with \"{missed.Message}\"";
        if (wrong is not null && isKnown)
            world.Findings.Add("rights: wrong entry", wrong);
        return expected?.After ?? before.Access;
    }

    private bool UsesTheToken(OpenCall call, IMessage request) =>
        _states.Skip(call.Applied).All(static state => state.IsOn) && !AccessJudge.IsOpenToLegacyClients(request)
        && Need.Of(request, KeySpace.Empty).Any(static need => need is not Need.Keys { Interval.IsEmpty: true });

    private Moment[] During(int first)
    {
        IReadOnlyList<KeySpace> keys = world.States.Model;
        return [.. Enumerable.Range(first, Math.Max(keys.Count - first, 0)).Select(index => new Moment(keys[index], _states[index]))];
    }

    /// <returns>Null for what only members propose, and for logins. Passwords are in clear text.</returns>
    private static IMessage? RequestOf(InternalRaftRequest logged) => logged switch
    {
        { AuthUserAdd: { } add } => new AuthUserAddRequest(add) { Password = PasswordOf(add.Password, add.HashedPassword) },
        { AuthUserChangePassword: { } change } =>
            new AuthUserChangePasswordRequest(change) { Password = PasswordOf(change.Password, change.HashedPassword) },
        _ => logged.Put ?? logged.DeleteRange ?? logged.Txn ?? logged.LeaseRevoke ?? logged.AuthEnable ?? logged.AuthDisable
            ?? logged.AuthUserDelete ?? logged.AuthUserGet ?? logged.AuthUserGrantRole ?? logged.AuthUserRevokeRole ?? logged.AuthUserList
            ?? logged.AuthRoleList ?? logged.AuthRoleAdd ?? logged.AuthRoleDelete ?? logged.AuthRoleGet ?? logged.AuthRoleGrantPermission
            ?? (IMessage?)logged.AuthRoleRevokePermission,
    };

    /// <summary>The log has only a hash, so the few passwords that clients use are tried.</summary>
    public static string PasswordOf(string plain, string hash) => hash.Length == 0 ? plain
        : Array.Find(RandomRights.Passwords, password =>
            BCrypt.Net.BCrypt.Verify(password, Encoding.ASCII.GetString(Convert.FromBase64String(hash))))
            ?? "none that a client has sent";
}

/// <param name="Applied">The member's own index when the call reached it.</param>
/// <param name="Published">The cluster's index at that time.</param>
internal sealed record OpenCall(
    SimMember Machine, Login Who, bool AdmitsLegacyClients, int Applied, int Published, TokenUse Use, bool HadLeader)
{
    /// <summary>The credentials, with what time and restarts have done to them until now.</summary>
    public Login WhoNow => Who with { Alive = Use.Judge() };
}
