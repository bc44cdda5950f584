using System.Collections.Concurrent;
using System.Text;
using Etcd.App.Commands;
using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Joining;

/// <summary>Members that <c>etcd init</c> and <c>etcd join</c> set up, running in this process. The first is a.</summary>
internal sealed class ManagedCluster : IAsyncDisposable
{
    private readonly TempDirectory _root = new();
    private readonly ConcurrentDictionary<string, (int Client, int Peer)> _ports = new();
    private readonly ConcurrentDictionary<string, IRunningServer> _running = new();
    private readonly LogLines _log = new(LogLevel.Debug);

    public string Log => _log.Text;

    /// <summary>Applied to every member before its start. By default no learner is promoted.</summary>
    public Action<ServerOptions> Adjust { get; set; } = static options => options.Member.Autopilot.PromotesLearners = false;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>A cluster whose first member runs.</summary>
    public static async Task<ManagedCluster> StartNewAsync(params string[] flags)
    {
        var cluster = new ManagedCluster();
        await cluster.InitAsync("a", flags);
        await cluster.StartAsync("a");
        return cluster;
    }

    /// <returns>The output and the notes of a command such as <c>init</c>.</returns>
    public static async Task<string> RunAsync(params string[] arguments)
    {
        using var output = new MemoryStream();
        var writer = new Cli.ByteWriter(output);
        await SetupCommand.RunAsync(arguments, new(Stream.Null, writer, writer, new Dictionary<string, string>()), Cancellation);
        return Encoding.UTF8.GetString(output.ToArray());
    }

    public static Task UntilSuccessAsync(Func<Task> attempt) => Wait.UntilAsync(async () => await Record.ExceptionAsync(attempt) is null);

    public string PathOf(string folder, string file = "") => _root.Combine(Path.Combine(folder, file));

    public (int Client, int Peer) PortsOf(string folder) => _ports.GetOrAdd(folder, static _ => (Ports.Next(), Ports.Next()));

    public Task<string> InitAsync(string name, params string[] flags) => SetUpAsync("init", name, name, flags);

    /// <param name="folder">Also decides the ports; by default the name.</param>
    public Task<string> JoinAsync(string name, string token, string? folder = null) => SetUpAsync("join", name, folder ?? name, [token]);

    public async Task<string> InviteAsync(string name, long ttlMs = 0)
    {
        using EtcdClient root = RootOf("a");
        return (await root.Cluster.InviteAsync(new InviteRequest { Name = name, TtlMs = ttlMs }, Cancellation)).Token;
    }

    /// <summary>Invites, joins and starts a member, and waits until a has recorded it.</summary>
    public async Task AddAsync(string name)
    {
        await JoinAsync(name, await InviteAsync(name));
        await StartAsync(name);
        await Wait.UntilAsync(() => File.ReadAllText(PathOf("a", "ssl/member.state")).Contains($":{PortsOf(name).Peer}\n"));
    }

    public ServerOptions OptionsOf(string folder)
    {
        ParsedCommandLine parsed = CommandLine.Parse(["--config-file", PathOf(folder, "etcd.yaml")], new Dictionary<string, string>());
        Assert.Null(parsed.Failure);
        return parsed.Options;
    }

    public async Task StartAsync(string folder, CancellationToken? cancellation = null)
    {
        ServerOptions options = OptionsOf(folder);
        (options.Member.UnsafeNoFsync, options.Member.WalSegmentBytes) = (true, 1 << 20);
        Adjust(options);
        _running[folder] = await ServerStart.RunAsync(options, _log.Log, cancellation ?? Cancellation);
    }

    public EtcdServer ServerOf(string folder) => (EtcdServer)_running[folder];

    public async Task StopAsync(string folder)
    {
        Assert.True(_running.TryRemove(folder, out IRunningServer? server));
        await server.DisposeAsync();
    }

    public async Task WipeAsync(string folder)
    {
        await StopAsync(folder);
        Directory.Delete(PathOf(folder, "data"), recursive: true);
    }

    /// <summary>A client of that member, with the certificate of root from its folder.</summary>
    public EtcdClient RootOf(string folder) => new(new EtcdClientOptions { Endpoints = [$"https://127.0.0.1:{PortsOf(folder).Client}"] }
        .UseTls(PathOf(folder, "client/ca.pem"), PathOf(folder, "client/client.pem"), PathOf(folder, "client/client-key.pem")));

    public async Task<Member[]> MembersAsync(string asked = "a")
    {
        using EtcdClient root = RootOf(asked);
        return [.. (await root.Cluster.ListAsync(isSerializable: true, Cancellation)).Members.OrderBy(static member => member.Name)];
    }

    public Task UntilLoggedAsync(string text) => Wait.ForTextAsync(() => Log, text);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_running.Keys.Select(StopAsync));
        _root.Dispose();
    }

    public Task<string> SetUpAsync(string command, string name, string folder, params string[] more)
    {
        (int client, int peer) = PortsOf(folder);
        string[] flags =
            [$"--name={name}", "--address=127.0.0.1", $"--dir={PathOf(folder)}", $"--client-port={client}", $"--peer-port={peer}"];
        return RunAsync([command, .. flags, .. more]);
    }
}
