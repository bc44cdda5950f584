using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Server.Peers;
using Etcd.Store.Backend;

namespace Etcd.TestKit.Cluster;

/// <summary>Several members in one process, each on a data directory of its own, connected by a <see cref="MemoryNetwork"/>.</summary>
public sealed class TestCluster : IAsyncDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly Dictionary<string, Member> _running = new(StringComparer.Ordinal);

    public MemoryNetwork Network { get; } = new();

    /// <summary>Changes the settings of every member that is started from now on.</summary>
    public Func<MemberOptions, MemberOptions> Settings { get; init; } = static options => options;

    /// <summary>Gets the log lines of all members.</summary>
    public Logger Log { get; init; } = Logger.None;

    public IReadOnlyDictionary<string, Member> Running => _running;

    public Member this[string name] => _running[name];

    /// <summary>The running member that leads and that all running members follow; null if there is none at the moment.</summary>
    public Member? Leader
    {
        get
        {
            Member? leader = _running.Values.FirstOrDefault(static member => member.LeaderId == member.MemberId);
            return leader is not null && _running.Values.All(member => member.LeaderId == leader.MemberId) ? leader : null;
        }
    }

    public static string PeerUrl(string name) => $"http://{name}:2380";

    public string DataDirectory(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Starts a new cluster of these members and waits until all serve.</summary>
    public async Task StartAsync(params string[] names)
    {
        string initial = InitialCluster(names);
        await Task.WhenAll(await StartAllAsync(names, initial));
    }

    /// <summary>Starts one member without waiting until it serves; later the same data directory is used again.</summary>
    /// <param name="initialCluster">Read on its first start only.</param>
    /// <param name="settings">Of this start alone.</param>
    public async Task<Member> StartOneAsync(string name, string initialCluster, bool joins = false, Func<MemberOptions, MemberOptions>? settings = null)
    {
        PeerLinks links = Network.NewLinks();
        MemberOptions options = Options(name, initialCluster, joins);
        Member member = await Member.StartAsync(RealFileSystem.Instance, settings?.Invoke(options) ?? options, links, new Silent(), TimeProvider.System, Log, CancellationToken.None);
        Network.Listen([PeerUrl(name)], member.MemberId, member.PeerAnswers);
        _running[name] = member;
        return member;
    }

    public static string InitialCluster(params string[] names) => string.Join(',', names.Select(static name => $"{name}={PeerUrl(name)}"));

    /// <summary>Stops a member in order; its data stays.</summary>
    public async Task StopAsync(string name)
    {
        _running.Remove(name, out Member? member);
        await member!.DisposeAsync();
    }

    /// <summary>Waits until the members that run agree on a leader.</summary>
    public async Task<Member> WaitForLeaderAsync()
    {
        Member? leader = null;
        await Wait.UntilAsync(() => (leader = Leader) is not null, "no leader");
        return leader!;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Values.Select(static member => member.DisposeAsync().AsTask()));
        _folder.Dispose();
    }

    private async Task<List<Task>> StartAllAsync(string[] names, string initial)
    {
        List<Task> ready = [];
        foreach (string name in names)
            ready.Add((await StartOneAsync(name, initial)).Ready);
        return ready;
    }

    private MemberOptions Options(string name, string initialCluster, bool joins) => Settings(new MemberOptions
    {
        Name = name,
        DataDirectory = DataDirectory(name),
        PeerUrls = [PeerUrl(name)],
        ClientUrls = [$"http://{name}:2379"],
        InitialCluster = initialCluster,
        JoinExisting = joins,
        HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        ElectionTimeout = TimeSpan.FromMilliseconds(500),
        Backend = new BackendOptions { QuotaBackendBytes = 64 << 20 },
        WalSegmentBytes = 1 << 20,
        UnsafeNoFsync = true,
    });

    private sealed class Silent : IMemberObserver
    {
        public void WalSynced(TimeSpan elapsed)
        {
        }

        public void WalWritten(int bytes, TimeSpan elapsed)
        {
        }

        public void LeaderChanged(ulong leaderId)
        {
        }

        public void Applied(int entries, TimeSpan elapsed)
        {
        }

        public void Committed(in CommitReport report)
        {
        }

        public void OutOfSpace(IOException reason)
        {
        }

        public void Failed(Exception reason)
        {
        }
    }
}
