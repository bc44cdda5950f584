using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Setup;

/// <summary>Machines as folders of one shell, with the real programs. Each instance has loopback addresses of its own.</summary>
/// <remarks>In a command, <c>$NET.1</c> is an address, <c>$URL</c> the archive, and <c>$KEY</c> the flag of an encryption key.</remarks>
internal sealed class Machines : IDisposable
{
    private static int s_networks;

    private readonly Dictionary<string, Daemon> _running = [];
    private readonly Shell _shell;

    /// <param name="serverFilter">In place of the unit's filter of system calls.</param>
    public Machines(IReadOnlyList<string>? serverFilter = null)
    {
        RealTool.RequirePrivateNetwork();
        RealTool.Require("openssl", "openssl");
        Directory.CreateDirectory(PathOf("archive"));
        File.WriteAllText(PathOf("key"), Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32)));
        Variables = new Dictionary<string, string>
        {
            ["NET"] = $"127.0.{Interlocked.Increment(ref s_networks)}",
            ["URL"] = $"file://{PathOf("archive")}",
            ["KEY"] = $"--encryption-key=file:{PathOf("key")}",
            ["RUNTIME_DIRECTORY"] = Directory.CreateDirectory($"/dev/shm/etcd-test-{Guid.NewGuid():N}").FullName,
            ["AWS_EC2_METADATA_DISABLED"] = "true",
            ["CHECK_ETCD_THREADS"] = "1",
            ["ETCDCTL_COMMAND_TIMEOUT"] = "60s",
        };
        _shell = new Shell(Folder.Path, Variables) { ServerFilter = serverFilter ?? SystemCallFilter.OfUnit };
    }

    /// <summary>Of each command and server from now on.</summary>
    public Dictionary<string, string> Variables { get; }

    public TempDirectory Folder { get; } = new();

    public string PathOf(string name) => Folder.Combine(name);

    public string Read(string name) => File.ReadAllText(PathOf(name));

    /// <summary>A command line for <c>etcdctl</c> with the files in that folder.</summary>
    public static string As(string folder, string arguments) => $"(. ./{folder}/etcdctl.env && etcdctl {arguments})";

    /// <summary>As <see cref="As"/>, for a call that must reach that very member. Its files name the others too, once it knows them.</summary>
    public static string At(string folder, string arguments) =>
        $"(. ./{folder}/etcdctl.env && ETCDCTL_ENDPOINTS=${{ETCDCTL_ENDPOINTS%%,*}} etcdctl {arguments})";

    /// <returns>Its output and its notes.</returns>
    public async Task<string> RunAsync(string command, params string[] expected)
    {
        string output = await _shell.RunAsync($"exec 2>&1; {command}");
        Assert.All(expected, text => Assert.True(output.Contains(text, StringComparison.Ordinal), $"no \"{text}\" in\n{output}"));
        return output;
    }

    public Task<string> FailAsync(string command, params string[] expected) => RunAsync($"! {command}", expected);

    /// <summary>The command must end with the exit code for a job that is done in part, or unchecked.</summary>
    public Task<string> IncompleteAsync(string command, params string[] expected) => RunAsync($"{command}; test $? = 3", expected);

    public Task UntilAsync(string command, string expected) =>
        _shell.RepeatAsync(command, result => (result.Output + result.Error).Contains(expected, StringComparison.Ordinal));

    /// <summary>Runs <c>etcd init</c>, and starts the member.</summary>
    public async Task InitAsync(string name, int host, string flags, params string[] expected)
    {
        await RunAsync($"etcd init --name {name} --address $NET.{host} --dir {name} {flags}", [.. expected, "Start it"]);
        await StartAsync(name);
    }

    public static string Join(string name, int host, string inviter = "a") =>
        $"etcd join --name {name} --address $NET.{host} --dir {name} $( {As(inviter, $"member invite {name}")} | grep -o 'etcd1-.*')";

    public Task StartAsync(string name, string? command = null)
    {
        File.WriteAllText(PathOf($"{name}.log"), "");
        Daemon server = StartProgram(name, command ?? $"etcd --config-file {name}/etcd.yaml");
        return Wait.UntilAsync(
            () =>
            {
                server.MustRun();
                return Read($"{name}.log").Contains("ready to serve client requests", StringComparison.Ordinal);
            },
            $"{name} serves");
    }

    public Daemon StartProgram(string name, string command) => _running[name] = _shell.StartDaemon(name, command);

    public async Task StopAsync(string name)
    {
        await _running[name].StopAsync();
        _running.Remove(name, out Daemon? server);
        server!.Dispose();
    }

    public async Task RestartAsync(string name, string? command = null)
    {
        await StopAsync(name);
        await StartAsync(name, command);
    }

    public void Kill(string name)
    {
        _running.Remove(name, out Daemon? server);
        server!.Dispose();
    }

    public Task UntilVotersAsync(int count) =>
        UntilAsync($"echo voters=$( {As("a", "member list")} | grep -c 'false$')", $"voters={count}");

    /// <summary>Kills and starts all members, and restores the archive. Each of them, and the restore, must have the same keys.</summary>
    /// <param name="key">The flag of the archive's encryption key, if it has one.</param>
    /// <param name="archiveStatus">What <c>archive status</c> must say first.</param>
    public async Task RestartAllAndRestoreAsync(string key = "", string archiveStatus = "status   healthy")
    {
        const string Digest = "get --prefix '' --consistency=s | sha256sum";
        await RunAsync(As("a", "put last-write 1"));
        await UntilAsync(As("a", "archive status"), archiveStatus);
        string keys = await RunAsync(As("a", "get --prefix '' | sha256sum"));
        string[] names = [.. _running.Keys];
        Array.ForEach(names, Kill);
        await Task.WhenAll(names.Select(name => StartAsync(name)));
        foreach (string name in names)
            await RunAsync(At(name, Digest), keys);
        await UntilAsync(
            $"rm -rf drill; etcd init --name drill --address $NET.9 --dir drill --from $URL --copy {key} "
                + $"&& etcdutl dump db drill/data key {key} | grep -ao last-write",
            "last-write");
        await StartAsync("drill");
        await RunAsync(As("drill", Digest), keys);
    }

    public void Dispose()
    {
        foreach (Daemon server in _running.Values)
            server.Dispose();
        Directory.Delete(Variables["RUNTIME_DIRECTORY"], recursive: true);
        Folder.Dispose();
    }
}
