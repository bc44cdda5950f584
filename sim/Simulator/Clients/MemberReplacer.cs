using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;
using Google.Protobuf;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Clients;

/// <summary>Replaces machines and adds new ones, as the operations guide says: remove, add, start, promote.</summary>
/// <remarks>One at a time. An answer may get lost, so what happened is read from the cluster and not from answers.</remarks>
internal sealed class MemberReplacer(World world)
{
    private const int Attempts = 12, MostMembers = 5, FirstSpareMachine = 200;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "membership changes");
    private readonly ApiClient _client = new(world, "replacer");

    public bool IsBusy { get; private set; }

    /// <summary>Machines that have joined.</summary>
    public int Joined { get; private set; }

    public void Replace(SimMember old)
    {
        if (!MayChange(leaving: old) || world.Members.Count < 3)
            return;
        Begin(async () =>
        {
            if (await RemoveAsync(old))
                await AddVoterAsync();
        });
    }

    /// <summary>Removes that member, or adds one.</summary>
    public void Resize(SimMember candidate)
    {
        if (!MayChange())
            return;
        bool shrinks = world.Members.Count >= MostMembers || (world.States.Cluster.Voters.Count() > 1 && _chance.Chance(5000));
        Begin(() => shrinks ? RemoveAsync(candidate) : AddVoterAsync());
    }

    /// <summary>Adds more learners than some members allow, gives one another URL, and removes them all.</summary>
    public void TrySpareLearners()
    {
        if (MayChange())
            Begin(TrySpareLearnersAsync);
    }

    /// <summary>Adds learners and has them promoted, one after the other, until the cluster has the members of the plan.</summary>
    public void Grow() => Begin(GrowAsync);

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
        // A machine that has never started does not know its id, and only the removal of dead members can have hit it.
        bool IsRemoved(SimMember machine) => machine.MemberId == 0
            ? world.Plan.RemovesDead && !Lists(world.States.Cluster.Members, machine.Options.PeerUrls[0])
            : machine.IsBeingRemoved && leader.Cluster.Current.IsRemoved(machine.MemberId);

        foreach (SimMember old in world.Members.FindAll(IsRemoved))
        {
            old.IsWanted = false;
            old.Kill();
            world.Members.Remove(old);
        }
    }

    /// <summary>A member that has lost its disk never returns, so no other may leave before it. One that has not started yet has the
    /// present members in its flags.</summary>
    private bool MayChange(SimMember? leaving = null) =>
        !IsBusy && world.Members.TrueForAll(each => each == leaving || each is { HasWrongData: false, HasDamage: false, MemberId: not 0 });

    private void Begin(Func<Task> changeAsync)
    {
        IsBusy = true;
        _client.Start(async () =>
        {
            await changeAsync();
            IsBusy = false;
        });
    }

    private async Task<bool> RemoveAsync(SimMember old)
    {
        ulong id = old.MemberId;
        old.IsBeingRemoved |= id != 0;
        if (id == 0 || !await TryAsync(new MemberRemoveRequest { ID = id }, _ => world.States.Cluster.IsRemoved(id)))
            return false;
        old.IsWanted = false;
        world.Members.Remove(old);
        return true;
    }

    /// <summary>A second voter that is added at once stops the cluster until it runs, so it begins as a learner.</summary>
    private async Task AddVoterAsync()
    {
        string url = world.UrlOf(world.NextMachine);
        bool asLearner = _chance.Chance(5000) || world.Plan.PromotesLearners || world.States.Cluster.Voters.Count() < 2;
        if (await AddAsync(url, asLearner) && asLearner)
            await PromoteAsync(url);
    }

    private async Task TrySpareLearnersAsync()
    {
        string[] urls = [.. Enumerable.Range(FirstSpareMachine, 3).Select(world.UrlOf)];
        for (int left = Attempts; left > 0 && !world.LoadIsOver; left--)
        {
            await SendAsync(new MemberAddRequest { PeerURLs = { _chance.Pick(urls) }, IsLearner = true });
            await _client.PauseAsync(_chance.Milliseconds(2, 500));
        }
        while (world.States.Cluster.Members.FirstOrDefault(member => urls.Contains(member.PeerUrls[0])) is { } spare)
        {
            await SendAsync(_chance.OneOf<IMessage>(
                new MemberUpdateRequest { ID = spare.Id, PeerURLs = { _chance.Pick(urls) } },
                new MemberPromoteRequest { ID = spare.Id },
                new MemberRemoveRequest { ID = spare.Id }));
            await _client.PauseAsync(_chance.Milliseconds(2, 500));
        }
    }

    private async Task SendAsync(IMessage request) =>
        await _client.CallAsync<Google.Protobuf.WellKnownTypes.Empty>($"Cluster/{request.Descriptor.Name[..^"Request".Length]}", request);

    private async Task GrowAsync()
    {
        while (!world.LoadIsOver && world.Members.Count < world.Plan.Members)
        {
            string url = world.UrlOf(world.NextMachine);
            do
                await _client.PauseAsync(_chance.Between(s_pause / 10, s_pause * 3));
            while (!world.LoadIsOver && !await AddAsync(url, asLearner: true));
            while (!world.LoadIsOver && !IsVoter(url))
            {
                await _client.PauseAsync(_chance.Between(s_pause / 10, s_pause * 2));
                await PromoteAsync(url);
            }
            if (IsVoter(url))
                world.Reached.Add($"{(world.Former is null ? "grown" : "regrown")} to {world.Members.Count} voters");
        }
    }

    private async Task<bool> AddAsync(string url, bool asLearner)
    {
        if (world.Managed is { } managed)
            return await managed.JoinAsync(_client.Process);
        var add = new MemberAddRequest { PeerURLs = { url }, IsLearner = asLearner };
        if (!await TryAsync(add, view => Lists(view, url)) || FindMemberThatKnows(url) is not { } knowing)
            return false;
        if (world.Network.At(url) is null) // The end of the load may have started it already.
            Join(knowing);
        return true;
    }

    private bool IsVoter(string url) => world.Leader?.Running?.Cluster.Current.Voters.Any(voter => voter.PeerUrls.Contains(url)) == true;

    private async Task PromoteAsync(string url)
    {
        if (world.Plan.PromotesLearners)
        {
            while (!world.LoadIsOver && !IsVoter(url))
                await _client.PauseAsync(s_pause);
            return;
        }
        if (world.Leader?.Running?.Cluster.Current.Members.FirstOrDefault(member => member.PeerUrls.Contains(url)) is { Id: var id })
        {
            await TryAsync(
                new MemberPromoteRequest { ID = id },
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
    private async Task<bool> TryAsync(IMessage request, Func<IReadOnlyList<StoredMember>, bool> isDone)
    {
        for (int attempt = 0; attempt < Attempts && !world.LoadIsOver; attempt++)
        {
            if (world.Leader is { Running: { } leader } && isDone(leader.Cluster.Current.Members))
                return true;
            await SendAsync(request);
            await _client.PauseAsync(_chance.Milliseconds(60, 1900));
        }
        return world.Leader is { Running: { } last } && isDone(last.Cluster.Current.Members);
    }
}
