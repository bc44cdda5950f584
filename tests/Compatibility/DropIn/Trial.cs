using Etcd.TestKit;

namespace DropIn;

/// <summary>One situation with the programs of one maker.</summary>
internal sealed class Trial : IDisposable
{
    private static readonly Lazy<Task<byte[]>> s_snapshot = new(TakeSnapshotAsync);

    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();
    private readonly Programs _programs;
    private readonly Plan[] _plans;
    private Server[] _servers = [];

    public Trial(Situation situation, Programs programs)
    {
        _programs = programs;
        Plan first = NewPlan("a");
        _plans = first is { HasSecondMember: true, IsAlone: false } ? [first, NewPlan("b")] : [first];
        foreach (Plan plan in _plans)
            plan.Complete(_plans);

        Plan NewPlan(string name)
        {
            var plan = new Plan(name, Directory.CreateDirectory(_folder.Combine(name)).FullName, _pki);
            foreach (Choice choice in situation.Choices)
                choice.Apply(plan);
            return plan;
        }
    }

    /// <summary>What was seen, by name. A route that is not served has no entry.</summary>
    public Dictionary<string, string> Facts { get; } = new(StringComparer.Ordinal);

    /// <summary>The end of what the servers and tools wrote.</summary>
    public string Log { get; private set; } = "";

    public async Task RunAsync()
    {
        using var survey = new Survey(_plans[0]);
        Facts["starts"] = await PrepareAsync(survey) ? await StartAsync(_programs) : "no";
        if (Facts["starts"] == "yes")
        {
            await survey.WriteAsync("new");
            await survey.ReadDataAsync(Facts);
            await survey.ProbeAsync(Facts);
            Facts["log is in"] = string.Join(' ', Directory.EnumerateFiles(_plans[0].Folder, "*.wal", SearchOption.AllDirectories)
                .Select(file => Path.GetRelativePath(_plans[0].Folder, Path.GetDirectoryName(file)!))
                    .Distinct().Order(StringComparer.Ordinal));
            // Go's etcd reports some wrong settings only after it has said that it serves.
            if (!_servers.All(static server => server.IsRunning))
                Facts["starts"] = "no";
        }
        Log += string.Join('\n', _servers.SelectMany(static server => server.Log.Split('\n').TakeLast(6)));
    }

    public void Dispose()
    {
        Kill();
        _pki.Dispose();
        _folder.Dispose();
    }

    private static async Task<byte[]> TakeSnapshotAsync()
    {
        using var source = new Trial(new Situation([]), Programs.Go);
        await source.RunAsync();
        string file = source._folder.Combine("snapshot.db");
        string etcdctl = RealTool.RequireEtcd35("etcdctl"), endpoint = $"--endpoints=127.0.0.1:{source._plans[0].ClientPort}";
        RealTool.Run(etcdctl, [endpoint, "put", "saved", "v"]).Succeeded();
        RealTool.Run(etcdctl, [endpoint, "snapshot", "save", file]).Succeeded();
        return await File.ReadAllBytesAsync(file);
    }

    /// <returns>False if the history itself fails.</returns>
    private async Task<bool> PrepareAsync(Survey survey)
    {
        History history = _plans[0].History;
        Programs maker = history is History.GoRun or History.GoRestore ? Programs.Go : _programs;
        if (history is History.OwnRestore or History.GoRestore)
        {
            await File.WriteAllBytesAsync(_folder.Combine("snapshot.db"), await s_snapshot.Value);
            return _plans.All(plan => Restore(maker, plan));
        }
        if (history == History.None)
            return true;
        if (await StartAsync(maker) != "yes")
            return false;
        await survey.WriteAsync("old");
        // A Go leader that stops waits for a successor, so two members are always killed.
        if (history != History.OwnRunKilled && _servers is [var only])
            await only.StopAsync();
        Kill();
        return true;
    }

    private bool Restore(Programs maker, Plan plan)
    {
        string[] flags = ["name", "data-dir", "wal-dir", "initial-cluster", "initial-advertise-peer-urls"];
        IEnumerable<string> arguments = flags.Where(plan.Settings.ContainsKey).Select(flag => $"--{flag}={plan.Settings[flag]}");
        ToolResult result = RealTool.Run(
            maker.Etcdutl, ["snapshot", "restore", _folder.Combine("snapshot.db"), .. arguments], directory: plan.Folder);
        Log += result.ExitCode == 0 ? "" : result.Error;
        return result.ExitCode == 0;
    }

    private Task<string> StartAsync(Programs maker)
    {
        _servers = [.. _plans.Select((plan, index) => new Server((index > 0 && plan.IsSecondMemberGo ? Programs.Go : maker).Etcd, plan))];
        return Server.WaitForAsync(_servers);
    }

    private void Kill()
    {
        Array.ForEach(_servers, static server => server.Dispose());
        _servers = [];
    }
}
