using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.FailPoints;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Rotating;

/// <summary>Drives <see cref="RotationMachine"/> for a managed cluster. A round aligns the members, and makes a move here.</summary>
/// <remarks>It keeps nothing between rounds, so any member can run the next, and several can at once (docs/adr/0055).</remarks>
public sealed class Rotation(IMember member, CertificateKeeper keeper, ReplicatedList list, AuthorityExchange exchange, TimeProvider clock)
{
    /// <summary>As <see cref="RotateResponse.Step"/>.</summary>
    public const int Done = 4;

    // A member signs by its own clock, and the others accept that for as long as certificates are backdated.
    private static readonly TimeSpan s_mostSkew = CertificateIssuer.Backdate / 2;

    private static readonly TimeSpan s_reconnectPause = TimeSpan.FromSeconds(1);

    /// <param name="caller">The certificate of the connection, whose holder must never be cut off.</param>
    /// <exception cref="PkiException">The rotation cannot succeed by waiting.</exception>
    public async Task<RotateResponse> RunAsync(RotateRequest request, X509Certificate2? caller, CancellationToken cancellationToken)
    {
        await member.ReadBarrierAsync(cancellationToken);
        IReadOnlyList<StoredMember> members = member.Cluster.Current.Members;
        if (request.SkipMembers.FirstOrDefault(name => !members.Any(one => IsCalled(one, name))) is { } unknown)
            throw new PkiException($"there is no member \"{unknown}\" to skip", "see: etcdctl member list");
        ClusterAuthority before = (await keeper.NewIssuerAsync()).Authority;
        await keeper.CheckAsync();
        Answer[] answers = await AskAsync(members, cancellationToken);
        // A member that was added meanwhile may have got an earlier step with its files.
        await member.ReadBarrierAsync(cancellationToken);
        ClusterAuthority own = keeper.Authority!;
        answers = RequireSupport(answers, own, Math.Max(own.NeededVersion, request.CaRequest ? ClusterAuthority.CompanyVersion : 0));
        long generation = request.Change?.Generation ?? request.Generation;
        RequestedChange? change = request.Change is null ? null : new(request.Change, own);
        // A theft is declared only for a rotation that can succeed.
        if (change is not null && request.Stolen && generation <= 0)
            CheckPossible(change, answers, clients: []);
        if (request.Stolen && generation <= 0)
            await DeclareStolenAsync(own, caller, cancellationToken);
        long stolen = list.Current.StolenGeneration;
        var company = new CompanySteps(request, own, clock);
        long? companyGoal = company.FindGoal();
        long goal = companyGoal is not null ? companyGoal.Value
            : generation > 0 ? generation
            : request.Retire || stolen != 0 ? own.Trusted[^1].Generation
            : GoalOf(before, own, answers);
        goal = Math.Max(goal, GoalAfterTheft(own, stolen));
        change?.CheckIsSame(goal, isStolen: stolen != 0);
        if (change is not null && own.Next is null && own.Current.Generation < goal)
            CheckPossible(change, answers, stolen != 0 ? [] : Clients());
        var response = new RotateResponse
        {
            Generation = goal,
            HasChange = change is not null,
            PeersOnly = own.Trusted.FirstOrDefault(set => set.Generation == goal)?.HasNewerPeerCa ?? request.Change is { PeersOnly: true },
            Stolen = stolen != 0 || request.Stolen,
            Retire = request.Retire,
            ServesEarlierCas = own.Bridge.Count > 0,
            KeepsEarlierKey = own.Bridge.Kept is not null,
            ForCompany = companyGoal is not null,
            Notes = { company.Notes() },
        };
        bool isSettled = IsSettled(request, own, members, answers, response);
        CallerVisit[] visits = [.. answers.Where(static answer => answer.Problem is null).SelectMany(static one => one.Report!.Visits)];
        if (isSettled && own is { Next: not null, ReplacesPeersOnly: false } && own.Current.Generation < response.Generation)
        {
            response.CallerMustRenew = own.Step >= RotationStep.Callers && caller is not null && !own.Next.Client.HasIssued(caller);
            IEnumerable<Obstacle> old = OldCallers.Among(
                Clients().ToDictionary(static client => client.Client, KeysOf), visits, name => DeclaredMark.IsOn(member, name));
            if (own.Step == RotationStep.Callers && !response.Stolen)
                (request.SkipClients ? response.Skipped : response.WaitingFor).AddRange(old);
        }
        RotationMove move = RotationMachine.Decide(new RotationFacts(own.Step)
        {
            IsSettled = isSettled,
            IsAtGoal = own.Current.Generation >= response.Generation,
            HasOldCallers = response.WaitingFor.Count > 0,
            HasBridge = response.ServesEarlierCas,
            CanBridge = true,
            EndsOldTrust = request.Retire || response.Stolen,
        });
        Planted.Bug("RotationDoesNotWaitForClients", ref move, move == RotationMove.WaitForCallers ? RotationMove.DropOldCas : move);
        response.Step = StepOf(own, move, response);
        if (move == RotationMove.Done)
            await FinishAsync(cancellationToken);
        else if (move == RotationMove.WaitForCallers)
            await AskToReconnectAsync(answers, OldCallers.Renewed(visits), cancellationToken);
        else if (move != RotationMove.WaitForMembers && !response.CallerMustRenew)
            await MoveAsync(own, company.After(move, HostsOf(answers), response), members, cancellationToken);
        return response;
    }

    /// <summary>The last step that all members have taken in the rotation that leads to the goal.</summary>
    private static int StepOf(ClusterAuthority own, RotationMove move, RotateResponse response) =>
        (response.Generation - own.Current.Generation) switch
        {
            _ when move == RotationMove.Done => Done,
            <= 0 => Done - 1,
            1 => Math.Max((int)own.Step - (move == RotationMove.WaitForMembers ? 1 : 0), 0),
            _ => 0,
        };

    /// <summary>New CAs of a rotation that is under way were on the same disks, so they count as stolen too.</summary>
    private async Task DeclareStolenAsync(ClusterAuthority own, X509Certificate2? caller, CancellationToken cancellationToken)
    {
        if (caller is null || Holder.Of(caller) is not { IsClient: true, MemberId: not 0 })
        {
            throw new PkiException(
                "a rotation for stolen keys cuts off every client, also this one", "run it on a member's machine, with root's etcdctl.env");
        }
        if (list.Current.StolenGeneration < own.Current.Generation)
        {
            string last = own.Trusted[^1].Generation.ToString(CultureInfo.InvariantCulture);
            await list.SetAsync(new ListEntry(IssuedList.Stolen, last), cancellationToken);
        }
    }

    private async Task FinishAsync(CancellationToken cancellationToken)
    {
        if (list.Current.StolenGeneration is not 0 and var stolen && stolen < keeper.Authority!.Current.ClientGeneration)
        {
            foreach (ClientRole client in Clients())
            {
                string owner = IssuedList.OwnerOf(Holder.Client(client.Client, client.Generation));
                await list.SetAsync(new ListEntry(owner, IssuedList.NoKey), cancellationToken);
            }
            await list.RemoveAsync(KeyOrigin.In(list.Current).Select(static origin => origin.Line), cancellationToken);
            IEnumerable<ulong> joined = InvitationOrigin.In(list.Current).Where(static origin => origin.IsAdmitted)
                .Select(static origin => origin.MemberId).Concat(InvitationOrigin.FindUnrecorded(list.Current, member.Cluster.Current));
            foreach (ulong id in joined)
                await list.SetAsync(InvitationOrigin.SettlementOf(id), cancellationToken);
            await list.RemoveAsync(list.Current.Of(IssuedList.Stolen), cancellationToken);
        }
        await list.RemoveAsync(list.Current.Of(IssuedList.Cas), cancellationToken);
    }

    /// <summary>Whether all members that count are where this one is. It puts the others into the response.</summary>
    private bool IsSettled(
        RotateRequest request, ClusterAuthority own, IReadOnlyList<StoredMember> members, Answer[] answers, RotateResponse response)
    {
        foreach (Answer answer in answers.Where(static answer => answer.Problem is not null))
        {
            bool isSkipped = request.SkipMembers.Any(name => IsCalled(answer.Member, name)) && answer.Member.Id != member.MemberId;
            (isSkipped ? response.Skipped : response.WaitingFor).Add(
                new Obstacle { IsMember = true, Name = NameOf(answer.Member), Reason = answer.Problem });
        }
        Answer[] sound = [.. answers.Where(static answer => answer.Problem is null)];
        if (response.WaitingFor.Count == 0)
            CheckQuorum(sound, members);
        AuthorityPosition position = Positions.Of(own);
        return response.WaitingFor.Count == 0 && member.Cluster.Current.Members.All(one => members.Any(old => old.Id == one.Id))
            && sound.All(answer => position.Equals(answer.Report!.Position));
    }

    /// <summary>A rotation whose last step has not reached every member is still under way.</summary>
    private static long GoalOf(ClusterAuthority before, ClusterAuthority own, Answer[] answers)
    {
        long current = own.Current.Generation;
        bool isEnding = before.Current.Generation < current || answers.Any(answer => answer.FirstGeneration < current);
        return isEnding && own.Next is null ? current : current + 1;
    }

    /// <summary>A rotation of the peers' CA that began at the same moment does not count: it leaves the clients' CA.</summary>
    private static long GoalAfterTheft(ClusterAuthority own, long stolen) => stolen == 0 ? 1
        : own.Trusted.FirstOrDefault(set => set.ClientGeneration > stolen)?.ClientGeneration
            ?? Math.Max(stolen, own.Trusted[^1].Generation) + 1;

    private static void CheckPossible(RequestedChange change, Answer[] answers, IEnumerable<ClientRole> clients)
    {
        foreach (Answer answer in answers)
            change.CheckMember(NameOf(answer.Member), answer.Report);
        change.CheckClients([.. clients.Select(static client => client.Client).Order(StringComparer.Ordinal)]);
    }

    /// <summary>Gives a problem to each member that cannot take the next step.</summary>
    private static Answer[] RequireSupport(Answer[] answers, ClusterAuthority own, int version)
    {
        bool needsMlDsa = own is { Next: not null, HasMlDsa: true };
        string[] nextKeys = [.. answers.Where(static one => one is { Problem: null, Report.NextKey.Length: > 0 })
            .Select(static one => one.Report!.NextKey)];
        return [.. answers.Select(one => one.Report switch
        {
            { } report when report.Version < version => one with { Problem = "it runs an earlier release; upgrade it" },
            { MlDsaProblem: [_, ..] problem } when needsMlDsa => one with { Problem = problem },
            // It would reject those keys, and so could not even get a snapshot that lists them.
            { Position.Step: (int)RotationStep.Trust } report when one.Problem is null && nextKeys.Except(report.ListedKeys).Any() =>
                one with { Problem = "its log does not have the members' new keys yet; let it catch up" },
            _ => one,
        })];
    }

    private static IEnumerable<string> HostsOf(Answer[] answers) => answers.SelectMany(static one => one.Report?.ServerHosts ?? []);

    private static void CheckQuorum(Answer[] sound, IReadOnlyList<StoredMember> members)
    {
        if (sound.Count(static answer => !answer.Member.IsLearner) * 2 <= members.Count(static one => !one.IsLearner))
            throw new PkiException("without the skipped members the cluster would have no quorum", "repeat it without --skip-members");
    }

    private IEnumerable<ClientRole> Clients() => ReplicatedList.ClientsIn(member.Auth.Current);

    private string[] KeysOf(ClientRole client) =>
        [.. list.Current.KeysOf(Holder.Client(client.Client, client.Generation)).Where(static key => key != IssuedList.NoKey)];

    private async Task MoveAsync(
        ClusterAuthority from, ClusterAuthority to, IReadOnlyList<StoredMember> members, CancellationToken cancellationToken)
    {
        if (to == from)
            return;
        (ClusterAuthority? stored, string? failure) = await keeper.ChangeAsync(now => now == from ? to : null);
        if (stored == from && failure is not null)
            throw new PkiException($"member {NameOf(member.Cluster.Current.Find(member.MemberId)!)} cannot store the CAs: {failure}");
        // The next round would pass it on, too, but the caller may have gone by then.
        await AskAsync(members, cancellationToken);
    }

    /// <summary>One member at a time: Go's client repeats a request that meets a closing connection, but only once.</summary>
    private async Task AskToReconnectAsync(Answer[] answers, HashSet<string> renewed, CancellationToken cancellationToken)
    {
        IEnumerable<Answer> concerned = answers.Where(answer => answer.Problem is null && answer.Report!.Visits.Any(
            visit => visit is { HasNewCa: false, IsConnected: true, IsReconnecting: false } && renewed.Contains(visit.Name)));
        foreach (Answer answer in concerned)
        {
            await AskAsync(answer.Member, renewed, cancellationToken);
            await Task.Delay(s_reconnectPause, clock, cancellationToken);
        }
    }

    private Task<Answer[]> AskAsync(IReadOnlyList<StoredMember> members, CancellationToken cancellationToken) =>
        Task.WhenAll(members.Select(one => AskAsync(one, [], cancellationToken)));

    private async Task<Answer> AskAsync(StoredMember other, HashSet<string> renewed, CancellationToken cancellationToken)
    {
        long first = long.MaxValue;
        try
        {
            AuthorityReport report = other.Id == member.MemberId ? await exchange.ReportAsync(renewed)
                : await exchange.WithAsync(other, renewed, seen => first = seen.Generation, cancellationToken) ?? throw new PkiException(
                    $"member {NameOf(other)} runs Go's etcd, or runs without --ca-dir, so it cannot take new CAs",
                    $"run this server with --ca-dir there, or remove it: etcdctl member remove {other.Id:x}");
            TimeSpan skew = TimeSpan.FromMilliseconds(Math.Abs(clock.GetUtcNow().ToUnixTimeMilliseconds() - report.Now));
            string? problem = report.Problem.Length > 0 ? report.Problem
                : skew > s_mostSkew ? $"its clock and that of member {member.MemberId:x} differ by more than {s_mostSkew.TotalMinutes:0} "
                    + "minutes; on both, run: timedatectl set-ntp true"
                : null;
            return new Answer(other, report, problem, first);
        }
        catch (PeerCallException failed)
        {
            return new Answer(other, null, $"{failed.Message}; start it, or replace it", first);
        }
    }

    private static string NameOf(StoredMember one) => one.IsStarted ? one.Name : $"{one.Id:x}";

    private static bool IsCalled(StoredMember one, string name) => name == NameOf(one) || name == $"{one.Id:x}";

    /// <param name="FirstGeneration">Of its current CAs before it was sent anything.</param>
    private sealed record Answer(StoredMember Member, AuthorityReport? Report, string? Problem, long FirstGeneration);
}
