using Etcd.Server;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;

namespace Etcd.Simulation.Clients;

/// <summary>Replaces machines and adds new ones, as the operations guide says: remove, add, start, promote.</summary>
/// <remarks>One at a time. An answer may get lost, so what happened is read from the cluster and not from answers.</remarks>
internal sealed class MemberReplacer(World world)
{
    private const int Attempts = 12;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "replacer");
    private readonly SimProcess _process = world.NewClientProcess("replacer");

    public bool IsBusy { get; private set; }

    /// <summary>Machines that have joined.</summary>
    public int Joined { get; private set; }

    public void Replace(SimMember old)
    {
        // A member that has lost its disk never returns, so no other may leave before it.
        if (IsBusy || world.Members.Count < 3 || world.Members.Exists(member => (member.HasWrongData || member.HasDamage) && member != old))
            return;
        IsBusy = true;
        _process.Soon("replace", () => _ = ReplaceAsync(old));
    }

    /// <summary>Adds learners and has them promoted, one after the other, until the cluster has the members of the plan.</summary>
    public void Grow()
    {
        IsBusy = true;
        _process.Soon("grow", () => _ = GrowAsync());
    }

    /// <summary>Starts a machine for every member of the cluster that has none: an addition whose answer never came.</summary>
    public void BootMissing()
    {
        if (world.Managed is not null)
            return; // Without the response it has no certificates.
        if (world.Leader is not { Running: { } leader })
        {
            world.At(world.Scheduler.Now + s_pause, "missing machines", BootMissing);
            return;
        }
        foreach (StoredMember member in leader.Cluster.Current.Members)
        {
            if (member.PeerUrls.Contains(world.UrlOf(world.NextMachine)))
                Join(leader);
        }
    }

    /// <summary>Gives up the machines whose removal took effect after the last attempt to see it. One without a log sends nothing, so it
    /// never learns of that here.</summary>
    public void ForgetRemoved(Member leader)
    {
        foreach (SimMember old in world.Members.FindAll(machine =>
            machine.IsBeingRemoved && leader.Cluster.Current.IsRemoved(machine.MemberId)))
        {
            old.IsWanted = false;
            old.Kill();
            world.Members.Remove(old);
        }
    }

    private async Task ReplaceAsync(SimMember old)
    {
        if (old.MemberId is not 0 and var id && await TryAsync(Remove(old, id), view => view.All(member => member.Id != id)))
        {
            old.IsWanted = false;
            world.Members.Remove(old);
            string url = world.UrlOf(world.NextMachine);
            bool asLearner = _chance.Chance(5000) || world.Plan.PromotesLearners;
            if (await AddAsync(url, asLearner) && asLearner)
                await PromoteAsync(url);
        }
        IsBusy = false;
    }

    private async Task GrowAsync()
    {
        while (!world.LoadIsOver && world.Members.Count < world.Plan.Members)
        {
            string url = world.UrlOf(world.NextMachine);
            do
                await world.PauseAsync(_process, _chance.Between(s_pause / 10, s_pause * 3));
            while (!world.LoadIsOver && !await AddAsync(url, asLearner: true));
            while (!world.LoadIsOver && !IsVoter(url))
            {
                await world.PauseAsync(_process, _chance.Between(s_pause / 10, s_pause * 2));
                // The worst moment: the learner applies its promotion before the leader does.
                if (!world.LoadIsOver && _chance.Chance(5000))
                    world.Leader?.StallApply(_chance.Between(s_pause / 10, s_pause * 2));
                await PromoteAsync(url);
            }
            if (IsVoter(url))
                world.Reached.Add($"{(world.Former is null ? "grown" : "regrown")} to {world.Members.Count} voters");
        }
        IsBusy = false;
    }

    private async Task<bool> AddAsync(string url, bool asLearner)
    {
        if (world.Managed is { } managed)
            return await managed.JoinAsync(_process);
        var add = new MembershipRequest(asLearner ? MembershipAction.AddLearner : MembershipAction.Add, 0, [url]);
        if (!await TryAsync(() => add, view => Lists(view, url)) || FindMemberThatKnows(url) is not { } knowing)
            return false;
        if (world.Network.At(url) is null) // The end of the load may have started it already.
            Join(knowing);
        return true;
    }

    private bool IsVoter(string url) => world.Leader?.Running?.Cluster.Current.Voters.Any(voter => voter.PeerUrls.Contains(url)) == true;

    private static Func<MembershipRequest> Remove(SimMember old, ulong id) => () =>
    {
        old.IsBeingRemoved = true;
        return new MembershipRequest(MembershipAction.Remove, id, []);
    };

    private async Task PromoteAsync(string url)
    {
        if (world.Plan.PromotesLearners)
        {
            while (!world.LoadIsOver && !IsVoter(url))
                await world.PauseAsync(_process, s_pause);
            return;
        }
        if (world.Leader?.Running?.Cluster.Current.Members.FirstOrDefault(member => member.PeerUrls.Contains(url)) is { Id: var id })
        {
            await TryAsync(
                () => new MembershipRequest(MembershipAction.Promote, id, []),
                view => view.Any(member => member.Id == id && !member.IsLearner));
        }
    }

    private static bool Lists(IReadOnlyList<StoredMember> view, string url) => view.Any(member => member.PeerUrls.Contains(url));

    /// <summary>Who leads may have changed meanwhile, and not everybody has applied the addition.</summary>
    private Member? FindMemberThatKnows(string url) =>
        world.Members.Select(static machine => machine.Running).FirstOrDefault(member => member is not null && Lists(member.Cluster.Current.Members, url));

    private void Join(Member knowing)
    {
        IEnumerable<string> cluster = knowing.Cluster.Current.Members.Select(member =>
            string.Join(',', member.PeerUrls.Select(url => $"{NameOf(url)}={url}")));
        world.Add(joins: true, string.Join(',', cluster)).Boot(_chance.Between(TimeSpan.FromMilliseconds(10), s_pause));
        Joined++;
    }

    private static string NameOf(string url) => $"m{new Uri(url).Host.Split('.')[^1]}";

    /// <summary>Asks until the leader's view of the cluster is as wanted, or it takes too long.</summary>
    private async Task<bool> TryAsync(Func<MembershipRequest> request, Func<IReadOnlyList<StoredMember>, bool> isDone)
    {
        for (int attempt = 0; attempt < Attempts && !world.LoadIsOver; attempt++)
        {
            if (world.Leader is { Running: { } leader } && isDone(leader.Cluster.Current.Members))
                return true;
            CallAnswer<bool> answer = await world.ClientNetwork.CallAsync(
                _process,
                world.PickMember(_chance),
                async member =>
                {
                    await member.ChangeMembershipAsync(request(), CancellationToken.None);
                    return true;
                },
                s_patience);
            world.Note(_process, $"{request()} → {answer.Fate} {answer.Error?.Message}");
            await world.PauseAsync(_process, s_pause);
        }
        return world.Leader is { Running: { } last } && isDone(last.Cluster.Current.Members);
    }
}
