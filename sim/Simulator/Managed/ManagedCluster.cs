using System.Net;
using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Rotating;
using Etcd.Pki.Cluster;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Joining;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Clock;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Membership;
using Etcd.TestKit.Keys;
using Google.Protobuf;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Simulation.Managed;

/// <summary>The operator of a managed cluster: <c>etcd init</c>, invitations and <c>etcd join</c>, and one <c>pki rotate</c> after the
/// other. In the end the last rotation must be complete, and everybody must get in but the removed members.</summary>
internal sealed class ManagedCluster
{
    private const int JoinAttempts = 12, RivalMachine = 250;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_patience = TimeSpan.FromSeconds(90);

    private static readonly string[] s_keyTypes = ["", "ecdsa-256", "ecdsa-384", "ecdsa-521"];

    private readonly World _world;
    private readonly SimRandom _chance;
    private readonly SimProcess _process;
    private readonly TimeSpan _lifetime;
    private readonly TestCompany _company;
    private readonly List<SimMember> _machines = [];
    private readonly List<CertifiedClient> _clients = [];
    private readonly Dictionary<string, string> _admitted = [];
    private bool _isRotating = true;
    private RotateResponse? _lastRound;

    public ManagedCluster(World world)
    {
        (_world, _chance, _process) = (world, SimRandom.For(world.Plan.Seed, "managed"), world.NewClientProcess("root"));
        // A clock that jumps makes short certificates expire, which would keep too many seeds from getting far.
        _lifetime = _chance.Chance(6000) ? TimeSpan.FromSeconds(_chance.Between(30, 60)) : TimeSpan.FromHours(1);
        _company = world.Former?.Managed!._company ?? new TestCompany(world.Began);
        Handshakes = new Handshakes(world);
        world.Network.Connects = Handshakes.Connects;
    }

    public Handshakes Handshakes { get; }

    /// <summary>The checks are done, and the clients stop.</summary>
    public bool IsOver { get; private set; }

    private IEnumerable<SimMember> Wanted => _world.Members.Where(static machine => machine.IsWanted);

    public void Add(SimMember machine)
    {
        machine.Managed = new ManagedMachine(machine, _lifetime);
        _machines.Add(machine);
    }

    public void Init(SimMember founder)
    {
        ulong id = ClusterIdentity.InitialMemberId(founder.Options.PeerUrls, founder.Options.InitialClusterToken);
        bool isAdopted = SimRandom.For(_world.Plan.Seed, "adopted").Chance(3000);
        ClusterAuthority authority = isAdopted ? AdoptedAuthority() : ClusterAuthority.Create(ClockOf(founder));
        founder.Managed!.SetUp(authority, new MemberRecord(MemberStage.Founding, id, []), ClockOf(founder));
    }

    /// <summary>Why a member that was restored from this cluster rejects the last certificate of a client that it has; or null.</summary>
    public string? FindRejectedClient(SimMember restored) => _clients
        .Where(client => !client.HasChangedKey && restored.Managed!.Life!.Managed.Gate.HasClient(client.Caller.Name))
        .Select(client => restored.Managed!.Life!.Managed.Gate.WhyRejected(client.Certificate))
        .FirstOrDefault(static why => why is not null);

    public void Start()
    {
        _clients.AddRange([new CertifiedClient(0, _world, this), new CertifiedClient(1, _world, this)]);
        if (SimRandom.For(_world.Plan.Seed, "leavers").Chance(5000))
            new LeavingAdministrators(_world, this, (process, token, name) => AskAsync(process, token, name, RivalMachine)).Start();
        _process.Soon("rotate", () => _ = RotateAsync());
        _world.At(_world.Plan.Load, "clocks are set", () =>
            _world.Members.ForEach(machine => machine.JumpClock(_world.Began - SimClock.Start - machine.Skew)));
    }

    public static Asker AskerOf(ManagedLife life, X509Certificate2 root) => Asker.Of(life.Member.Auth.Current, "root", root);

    /// <summary>As root, from the machine of a member that runs.</summary>
    public Task<T?> CallAsync<T>(SimProcess process, Func<ManagedLife, X509Certificate2, Task<T>> call)
        where T : class => Handshakes.CallAsync(process, RootOn(_world.PickMember(_chance)), _world.PickMember(_chance), call);

    /// <summary>Invites the next machine and joins it. A rival tries the same token, at once or later.</summary>
    /// <returns>False if the load has ended first.</returns>
    public async Task<bool> JoinAsync(SimProcess process)
    {
        int number = _world.NextMachine;
        var invite = new InviteRequest { Name = $"m{number}" };
        while (!_world.LoadIsOver)
        {
            await _world.PauseAsync(process, s_pause);
            InviteResponse? invited =
                await CallAsync(process, (life, root) => life.Inviter.InviteAsync(invite, AskerOf(life, root), default));
            if (invited is not { Token: var token })
                continue;
            TimeSpan later = _chance.Chance(3000) ? TimeSpan.Zero : _chance.Between(TimeSpan.FromSeconds(6), TimeSpan.FromSeconds(30));
            process.After(later, "rival", () => _ = AskAsync(process, token, invite.Name, RivalMachine));
            JoinResponse? response = null;
            for (int i = 0; i < JoinAttempts && response is null or { Outcome: Outcome.Wait or Outcome.Unavailable }; i++)
            {
                await _world.PauseAsync(process, i == 0 ? TimeSpan.Zero : s_pause);
                response = await AskAsync(process, token, invite.Name, number);
            }
            if (response is not { Outcome: Outcome.Accepted } || _world.LoadIsOver)
                continue;
            SimMember machine = _world.Add(joins: true);
            string[] peers = [.. response.Members.SelectMany(static other => other.PeerURLs)];
            var record = new MemberRecord(MemberStage.Joining, response.MemberId, peers);
            machine.Managed!.SetUp(ClusterAuthority.Parse(response.Authority), record, ClockOf(machine));
            machine.Boot(_chance.Between(TimeSpan.FromMilliseconds(10), s_pause * 2));
            _world.Reached.Add("joined by invitation");
            return true;
        }
        return false;
    }

    /// <summary>After the calm.</summary>
    public void Check()
    {
        Scheduler scheduler = _world.Scheduler;
        scheduler.RunUntil(scheduler.Now + s_patience, () => !_isRotating || _world.Findings.All.Count > 0);
        if (_isRotating && _world.Findings.All.Count == 0)
            _world.Findings.Add("managed: rotation does not end", $"its last round said: {_lastRound}");
        scheduler.RunUntil(scheduler.Now + s_pause * 6);
        IsOver = true;
        if (_world.Findings.All.Count > 0)
            return;
        Handshakes.IsStrict = true;
        foreach (SimMember machine in Wanted)
            Check(machine);
        Handshakes.IsStrict = false;
    }

    /// <summary>Wipes one of three voters, and kills it during its return. It must become a voter under a new id by itself.</summary>
    public void CheckRejoin()
    {
        SimMember lost = _chance.Pick([.. Wanted]);
        if (_world.Leader?.Running?.Cluster.Current is not { Members.Count: >= 3 } cluster || cluster.Members.Count != Wanted.Count())
            return;
        (ulong former, Scheduler scheduler) = (lost.MemberId, _world.Scheduler);
        _world.Members.ForEach(static machine => machine.Heal()); // With syncs as long as an election, no leader may come.
        lost.Wipe();
        lost.Drive.KillInOperation(_chance.Below(150));
        lost.Boot(s_pause);
        scheduler.RunUntil(scheduler.Now + s_patience, () => IsBack() || _world.Findings.All.Count > 0);
        lost.Heal();
        if (!IsBack())
            _world.Findings.Add("managed: no rejoin", $"{lost.Name} is not a voter again: {lost.BootFailure?.Message}");

        bool IsBack() => lost.Running is { IsReady: true, Cluster.Current: var now } && now.IsRemoved(former)
            && now.Voters.Count() == cluster.Members.Count;
    }

    /// <summary>One CA for clients and peers, as <c>etcd adopt</c> takes it from kubeadm.</summary>
    private ClusterAuthority AdoptedAuthority()
    {
        using var key = PrivateKey.Generate(KeySpec.Default);
        (var name, DateTimeOffset now) = (new SubjectName { CommonName = "etcd-ca" }, _world.Began);
        var ca = new Ca(ClusterCertificates.SelfSign(name, key, signsCas: true, now.AddYears(-1), now.AddYears(9)), key.ToPem());
        _world.Reached.Add("adopted CA");
        return new ClusterAuthority(new CaSet(ca, ca));
    }

    private void Check(SimMember machine)
    {
        if (machine.Managed!.Life is not { IsOpen: true } life)
            return;
        if (life.Managed.Keeper is not { Failure: null, Authority: { Next: null } cas } || cas.Current.Generation < _lastRound!.Generation)
            _world.Findings.Add("managed: rotation does not end", $"{machine.Name} is not done: {life.Managed.Keeper.Failure}");
        foreach (SimMember other in Wanted)
        {
            Handshakes.Connects(other, machine);
            Handshakes.Connect(RootOn(other), machine);
        }
        foreach (CertifiedClient client in _clients)
            Handshakes.Connect(client.Caller, machine);
        if (_clients.SelectMany(static client => client.Revoked).Any(old => life.Managed.Gate.WhyRejected(old) is null))
            _world.Findings.Add("managed: revoked key accepted", $"{machine.Name} accepts a key whose revocation was acknowledged");
        foreach (SimMember gone in _machines.Where(other => life.Member.Cluster.Current.IsRemoved(other.MemberId)))
        {
            X509Certificate2 root = Handshakes.Parse(gone.Managed!.Read(ManagedMachine.Layout.Client.Certificate))[0];
            if (life.Managed.Gate.WhyRejected(root) is null || life.Managed.Gate.WhyNoPeer(Handshakes.PeerCertificateOf(gone)) is null)
                _world.Findings.Add("managed: removed member accepted", $"{machine.Name} accepts a certificate of {gone.Name}");
        }
    }

    private async Task<JoinResponse?> AskAsync(SimProcess process, string token, string name, int machine)
    {
        string url = _world.UrlOf(machine);
        var request = new JoinRequest { Token = token, Name = name, PeerUrls = { url }, Attempt = ByteString.CopyFromUtf8(url) };
        request.AuthorityVersion = ClusterAuthority.Version;
        SimMember target = _world.Network.At($"https://{_chance.Pick(Invitation.Parse(token).Addresses)}")!;
        CallAnswer<JoinResponse> answer = await _world.ClientNetwork.CallAsync(process, target, _ => DecideAsync(), s_patience / 9);
        _world.Note(process, $"{url} joins as {name} at {target.Name} → {answer.Fate} {answer.Value?.Outcome} {answer.Value?.Error}");
        return answer.Value;

        async Task<JoinResponse> DecideAsync()
        {
            request.Time = _world.TimeOfDay.ToUnixTimeMilliseconds();
            JoinResponse response = await target.Managed!.Life!.Admission.DecideAsync(request, shown: null, AddressOf(machine));
            if (response.Outcome == Outcome.Accepted && !_admitted.TryAdd(token, url) && _admitted[token] != url)
                _world.Findings.Add("managed: invitation used twice", $"{target.Name} admits {url} with the token of {_admitted[token]}");
            return response;
        }
    }

    /// <summary>The last one may begin just before the faults end.</summary>
    private async Task RotateAsync()
    {
        var signing = SimRandom.For(_world.Plan.Seed, "company");
        var changing = SimRandom.For(_world.Plan.Seed, "key types");
        do
        {
            await _world.PauseAsync(_process, _chance.Between(s_pause, s_pause * 20));
            CompanyRounds? signer = signing.Chance(4000) ? new(_company, _world.Began) : null;
            // Any type but the default makes the members replace their keys, as ML-DSA does.
            CaChange? change = signer is null && changing.Chance(5000)
                ? new() { PeersOnly = changing.Chance(7000), KeyType = changing.Pick(s_keyTypes) }
                : null;
            long goal = 0;
            RotateResponse? round;
            do
            {
                await _world.PauseAsync(_process, _chance.Between(s_pause / 10, s_pause * 2));
                round = await CallAsync(_process, (life, shown) => life.Managed.Services.Rotation.RunAsync(
                    signer?.Complete(RequestAt(life, goal, change)) ?? RequestAt(life, goal, change), shown, default));
                signer?.Sign(round);
                _world.Note(_process, $"pki rotate → {round}");
                (_lastRound, goal) = (round ?? _lastRound, round?.Generation ?? goal);
            }
            while (round?.Step != Rotation.Done);
            if (round.PeersOnly)
                _world.Reached.Add("peers' CA rotated alone");
            _world.Reached.Add(_world.LoadIsOver ? "CAs rotated after the faults" : $"CAs rotated with {_world.Members.Count} members");
        }
        while (!_world.LoadIsOver);
        _isRotating = false;
    }

    /// <summary>When the load is over nobody replaces a lost member any more, so it is skipped.</summary>
    private RotateRequest RequestAt(ManagedLife life, long goal, CaChange? change) => new()
    {
        Generation = goal,
        Change = change is null ? null : new(change) { Generation = goal },
        SelfSigned = true,
        SkipMembers =
        {
            life.Member.Cluster.Current.Members.Where(one => _world.LoadIsOver && !Wanted.Any(machine => machine.Answers(one.PeerUrls[0])))
                .Select(static lost => $"{lost.Id:x}"),
        },
    };

    private static Caller RootOn(SimMember machine) => new(
        $"root on {machine.Name}",
        AddressOf(machine.Number),
        () => machine.Running is null ? ("", "") : (
            machine.Managed!.Read(ManagedMachine.Layout.Client.Certificate), machine.Managed.Read(ManagedMachine.Layout.ClientTrustFile)),
        () => Handshakes.Belongs(machine),
        static () => ulong.MaxValue);

    private static IPEndPoint AddressOf(int machine) => new(IPAddress.Parse($"192.0.2.{machine}"), 50_000);

    private SimClock ClockOf(SimMember machine) => new(_process) { Skew = machine.Skew };
}
