using System.Net.Security;
using System.Security.Cryptography;
using ClusterFaults.Faults;
using Etcd.Client;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace ClusterFaults.Hosts;

/// <summary>Members on hosts of their own that together are one cluster.</summary>
internal sealed class TestCluster : ProcessCluster<MemberProcess>
{
    private static readonly EtcdCredentials s_root = new("root", "secret of root");

    private readonly TestNetwork _network;
    private readonly string[] _flags;
    private readonly Dictionary<string, string> _environment = new(StringComparer.Ordinal);

    private TestCluster(int size, string program, HostKind hosts, string[] flags)
    {
        _flags = flags;
        _network = TestNetwork.Create(size);
        Members.AddRange(Enumerable.Range(0, size).Select(host => NewMember(host, program, hosts)));
        if (program == OurProgram.WithFailPoints)
            _environment["GOFAIL_HTTP"] = $":{MemberProcess.FailPointPort}";
        if (RunLength.Encrypts)
            Encrypt();
    }

    /// <summary>May read and write every key, once <see cref="EnableAuthenticationAsync"/> has been called.</summary>
    public static EtcdCredentials User { get; } = new("worker", "secret of worker");

    /// <summary>Whether clients have to say who they are.</summary>
    public bool Authenticates { get; private set; }

    /// <summary>As <c>--encryption-key</c> takes it; null if the members do not encrypt.</summary>
    public string? EncryptionKey => _environment.GetValueOrDefault("ETCD_ENCRYPTION_KEY");

    /// <summary>For clients; null without <see cref="UseTls"/>.</summary>
    public SslClientAuthenticationOptions? Tls { get; private set; }

    public TestNetwork Network => _network;

    public static Task<TestCluster> StartAsync(int size, string program, params string[] flags) => StartAsync(size, program, HostKind.Plain, flags);

    public static async Task<TestCluster> StartAsync(int size, string program, HostKind hosts, params string[] flags)
    {
        var cluster = new TestCluster(size, program, hosts, flags);
        try
        {
            await cluster.StartAllAsync([]);
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Makes the hosts, for a test that has to start something on their network before the members.</summary>
    public static TestCluster Prepare(int size, string program, HostKind hosts, params string[] flags) => new(size, program, hosts, flags);

    /// <summary>For all later starts.</summary>
    public void Encrypt()
    {
        string path = Folder.Combine("encryption.key");
        File.WriteAllText(path, RandomNumberGenerator.GetHexString(64));
        _environment["ETCD_ENCRYPTION_KEY"] = $"file:{path}";
    }

    /// <summary>Before the first start: clients use TLS, and peers also show certificates.</summary>
    public void UseTls(TestPki pki)
    {
        TestPair pair = pki.Issue(hosts: [.. Members.Select(static member => member.Address)]);
        _environment["ETCD_CERT_FILE"] = _environment["ETCD_PEER_CERT_FILE"] = pair.Cert;
        _environment["ETCD_KEY_FILE"] = _environment["ETCD_PEER_KEY_FILE"] = pair.Key;
        _environment["ETCD_PEER_TRUSTED_CA_FILE"] = pki.CaFile;
        _environment["ETCD_PEER_CLIENT_CERT_AUTH"] = "true";
        Tls = new EtcdClientOptions { Endpoints = Endpoints.Split(',') }.UseTls(pki.CaFile).Tls;
        foreach (MemberProcess member in Members)
            member.Scheme = "https";
    }

    /// <param name="environment">For this start and all later ones.</param>
    public async Task StartAllAsync(IEnumerable<KeyValuePair<string, string>> environment)
    {
        foreach ((string name, string value) in environment)
            _environment[name] = value;
        foreach (MemberProcess member in Members)
            Start(member);
        await WaitUntilHealthyAsync();
    }

    /// <summary>Stops a member in order and starts another program on its data, also after later faults.</summary>
    public void Replace(MemberProcess member, string program)
    {
        member.StopInOrder();
        member.Program = program;
        Start(member);
    }

    public void Start(MemberProcess member) => Start(member, _environment);

    /// <summary>Starts a member with fail points set from its first moment on.</summary>
    /// <param name="failPoints">As in <c>GOFAIL_FAILPOINTS</c>.</param>
    public void StartWith(MemberProcess member, string failPoints) => StartWith(member, "GOFAIL_FAILPOINTS", failPoints);

    public void StartWith(MemberProcess member, string variable, string value) =>
        Start(member, new Dictionary<string, string>(_environment, StringComparer.Ordinal) { [variable] = value });

    private void Start(MemberProcess member, IReadOnlyDictionary<string, string> environment) =>
        member.Launch(string.Join(',', Members.Select(static m => $"{m.Name}={m.PeerUrl}")), environment, _flags);

    private MemberProcess NewMember(int host, string program, HostKind hosts)
    {
        string folder = Folder.Combine($"m{host}"), data = Path.Combine(folder, "data");
        if (hosts == HostKind.Plain)
            return new MemberProcess(host, _network, program, folder, disk: null, clock: null);
        if (hosts == HostKind.VolatileDisk)
            return new MemberProcess(host, _network, program, data, disk: null, clock: null) { VolatileDisk = new(folder) };
        var disk = new SmallDisk(folder);
        var clock = new HostClock($"{folder}.clock");
        clock.Set(TimeSpan.Zero);
        return new MemberProcess(host, _network, program, data, disk, clock);
    }

    /// <summary>Starts what is down, heals the network, thaws what is frozen, makes room, sets the clocks right.</summary>
    public void Repair()
    {
        _network.Heal();
        foreach (MemberProcess member in Members)
        {
            _network.Calm(member.Host);
            member.Disk?.MakeRoom();
            member.Clock?.Set(TimeSpan.Zero);
            member.Thaw();
            if (!member.IsRunning)
                Start(member);
        }
    }

    /// <summary>From here on every client has to say who it is.</summary>
    public async Task EnableAuthenticationAsync()
    {
        using EtcdClient client = Connect(Members[0], TimeSpan.FromSeconds(10));
        await client.Auth.UserAddAsync(s_root.UserName, s_root.Password, CancellationToken.None);
        await client.Auth.UserGrantRoleAsync(s_root.UserName, "root", CancellationToken.None);
        await client.Auth.RoleAddAsync("workers", CancellationToken.None);
        await client.Auth.RoleGrantPermissionAsync("workers", Permission.Types.Type.Readwrite, KeyRange.All, CancellationToken.None);
        await client.Auth.UserAddAsync(User.UserName, User.Password, CancellationToken.None);
        await client.Auth.UserGrantRoleAsync(User.UserName, "workers", CancellationToken.None);
        await client.Auth.EnableAsync(CancellationToken.None);
        Authenticates = true;
    }

    public override EtcdClient Connect(MemberProcess member, TimeSpan requestTimeout) => Connect(member, requestTimeout, s_root);

    /// <summary>As a user who may read and write keys.</summary>
    public EtcdClient ConnectAsUser(MemberProcess member, TimeSpan requestTimeout) => Connect(member, requestTimeout, User);

    private EtcdClient Connect(MemberProcess member, TimeSpan requestTimeout, EtcdCredentials credentials) => new(new EtcdClientOptions
    {
        Endpoints = [member.Endpoint],
        Tls = Tls,
        RequestTimeout = requestTimeout,
        DialTimeout = TimeSpan.FromSeconds(1),
        Credentials = Authenticates ? credentials : null,
    });

    /// <summary>Returns when every member answers a linearizable read.</summary>
    /// <param name="startsAgain">Members that are down, or end meanwhile, are started: one whose disk failed takes a moment to stop in order.</param>
    /// <exception cref="TimeoutException">One does not; the message has the logs.</exception>
    public async Task WaitUntilHealthyAsync(bool startsAgain = false)
    {
        foreach (MemberProcess member in Members)
            await WaitUntilServingAsync(member, startsAgain);
    }

    /// <summary><see cref="WaitUntilHealthyAsync"/> for one member.</summary>
    public async Task WaitUntilServingAsync(MemberProcess member, bool startsAgain = false)
    {
        using EtcdClient client = Connect(member, TimeSpan.FromSeconds(2));
        await WaitForAsync(
            async () =>
            {
                foreach (MemberProcess ended in Members.Where(other => startsAgain && !other.IsRunning))
                    Start(ended);
                await client.Kv.GetAsync("health", CancellationToken.None);
                return true;
            },
            $"{member.Name} does not answer");
    }

    /// <summary>Asks all members for their hash at one revision.</summary>
    /// <remarks>A hash depends on the compacted revision as well; while clients compact it is asked again until nobody compacted
    /// meanwhile.</remarks>
    public async Task<IReadOnlyList<(long Revision, uint Hash)>> HashesAsync()
    {
        while (true)
        {
            var answers = new List<HashKVResponse>();
            long revision = 0;
            foreach (MemberProcess member in Members)
            {
                using EtcdClient client = Connect(member, TimeSpan.FromSeconds(5));
                await WaitForAsync(
                    async () =>
                    {
                        // The linearizable read makes sure that this member has applied as much as the first one had.
                        long current = (await client.Kv.RangeAsync("health", CancellationToken.None)).Header.Revision;
                        revision = revision == 0 ? current : revision;
                        answers.Add(await client.Maintenance.HashKvAsync(member.Endpoint, revision, CancellationToken.None));
                        return true;
                    },
                    $"{member.Name} does not say its hash");
            }
            if (answers.DistinctBy(static answer => answer.CompactRevision).Count() == 1)
                return [.. answers.Select(answer => (revision, answer.Hash))];
        }
    }

    /// <summary>Writes the members' whole logs to a new folder that outlives the test, and returns its path.</summary>
    public string KeepLogs() => SaveLogs(Directory.CreateTempSubdirectory("etcd-crash-logs-").FullName);

    public override void Dispose()
    {
        base.Dispose();
        _network.Dispose();
    }

    private Task WaitForAsync(Func<Task<bool>> attempt, string problem) => Wait.UntilAsync(
        async () =>
        {
            try
            {
                return await attempt() ? null : problem;
            }
            catch (Exception notYet) when (notYet is EtcdClientException or OperationCanceledException)
            {
                return $"{problem}: {notYet.Message}";
            }
        },
        () => Logs);
}
