using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Clients;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Errors;
using Etcd.Protocol.Certificates;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Rotating;

/// <summary>One round of <c>etcdctl pki rotate</c>: brings all members to the same step, and then takes the next one here.</summary>
/// <remarks>It keeps nothing between rounds, so any member can run the next, and several can at once (docs/adr/0055).</remarks>
public sealed class Rotation(IMember member, CertificateKeeper keeper, AuthorityExchange exchange, TimeProvider clock)
{
    /// <summary>As <see cref="RotateResponse.Step"/>.</summary>
    public const int Done = 4;

    // A member signs by its own clock, and the others accept that for as long as certificates are backdated.
    private static readonly TimeSpan s_mostSkew = CertificateIssuer.Backdate / 2;

    /// <param name="caller">The certificate of the connection, whose holder must never be cut off.</param>
    /// <exception cref="PkiException">The rotation cannot succeed by waiting.</exception>
    public async Task<RotateResponse> RunAsync(RotateRequest request, X509Certificate2? caller, CancellationToken cancellationToken)
    {
        await member.ReadBarrierAsync(cancellationToken);
        IReadOnlyList<StoredMember> members = member.Cluster.Current.Members;
        if (request.SkipMembers.FirstOrDefault(name => !members.Any(one => IsCalled(one, name))) is { } unknown)
            throw new PkiException($"there is no member \"{unknown}\" to skip", "see: etcdctl member list");
        ClusterAuthority before = keeper.NewIssuer().Authority;
        keeper.Check();
        Answer[] answers = await Task.WhenAll(members.Select(one => AskAsync(one, cancellationToken)));
        // A member that was added meanwhile may have got an earlier step with its files.
        await member.ReadBarrierAsync(cancellationToken);
        ClusterAuthority own = keeper.Authority!;
        AuthorityPosition position = Positions.Of(own);

        var response = new RotateResponse { Generation = request.Generation != 0 ? request.Generation : GoalOf(before, own, answers) };
        foreach (Answer answer in answers.Where(static answer => answer.Problem is not null))
        {
            bool isSkipped = request.SkipMembers.Any(name => IsCalled(answer.Member, name)) && answer.Member.Id != member.MemberId;
            (isSkipped ? response.Skipped : response.WaitingFor).Add(
                new Obstacle { IsMember = true, Name = NameOf(answer.Member), Reason = answer.Problem });
        }
        Answer[] sound = [.. answers.Where(static answer => answer.Problem is null)];
        if (response.WaitingFor.Count == 0)
            CheckQuorum(sound, members);
        bool isSettled = response.WaitingFor.Count == 0 && member.Cluster.Current.Members.All(one => members.Any(old => old.Id == one.Id))
            && sound.All(answer => position.Equals(answer.Report!.Position));
        int reached = own.Current.Generation >= response.Generation ? Done : (int)own.Step;
        response.Step = isSettled || own.Current.Generation > response.Generation ? reached : Math.Max(reached - 1, 0);
        if (!isSettled || reached == Done)
            return response;

        response.CallerMustRenew = own.Step >= RotationStep.Callers && caller is not null && !own.Next!.Client.HasIssued(caller);
        if (own.Step == RotationStep.Callers)
            (request.SkipClients ? response.Skipped : response.WaitingFor).AddRange(OldClients(sound));
        if (response is { WaitingFor.Count: 0, CallerMustRenew: false })
            await AdvanceAsync(own, members, cancellationToken);
        return response;
    }

    /// <summary>A rotation whose last step has not reached every member is still under way.</summary>
    private static long GoalOf(ClusterAuthority before, ClusterAuthority own, Answer[] answers)
    {
        long current = own.Current.Generation;
        bool isEnding = before.Current.Generation < current || answers.Any(answer => answer.FirstGeneration < current);
        return isEnding && own.Next is null ? current : current + 1;
    }

    private static void CheckQuorum(Answer[] sound, IReadOnlyList<StoredMember> members)
    {
        if (sound.Count(static answer => !answer.Member.IsLearner) * 2 <= members.Count(static one => !one.IsLearner))
            throw new PkiException("without the skipped members the cluster would have no quorum", "repeat it without --skip-members");
    }

    private IEnumerable<Obstacle> OldClients(Answer[] answers) => OldCallers.Among(
        member.Auth.Current.Users.Where(static user => ClientRole.Of(user.Key, user.Value.Roles) is not null)
            .Select(static user => user.Key),
        [.. answers.SelectMany(static answer => answer.Report!.Visits)]);

    private async Task AdvanceAsync(ClusterAuthority from, IReadOnlyList<StoredMember> members, CancellationToken cancellationToken)
    {
        (ClusterAuthority? stored, string? failure) = keeper.Change(now => now == from ? Positions.Advance(now, clock) : null);
        if (stored == from && failure is not null)
            throw new PkiException($"member {NameOf(member.Cluster.Current.Find(member.MemberId)!)} cannot store the CAs: {failure}");
        // The next round would pass it on, too, but the caller may have gone by then.
        await Task.WhenAll(members.Select(one => AskAsync(one, cancellationToken)));
    }

    private async Task<Answer> AskAsync(StoredMember other, CancellationToken cancellationToken)
    {
        long first = long.MaxValue;
        try
        {
            AuthorityReport report = other.Id == member.MemberId ? exchange.Report(offered: null)
                : await exchange.WithAsync(other, seen => first = seen.Generation, cancellationToken) ?? throw new PkiException(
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
