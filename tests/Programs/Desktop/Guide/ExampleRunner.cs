using Etcd.Client;
using Etcd.Testing;
using Etcd.TestKit;
using Medallion.Threading;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Desktop.Guide;

/// <summary>Runs each example of docs/start/dotnet.md without keys of earlier ones, and checks what it has done. It runs on the
/// stand-in, in the process of <see cref="GuideProgram"/>.</summary>
public static class ExampleRunner
{
    /// <summary>One for each example, in the guide's order.</summary>
    private static readonly (string Name, Func<Run, Task> CheckAsync)[] s_checks =
    [
        ("the first program", static run => run.PrintsAsync("b")),
        ("Connect", static run => run.PrintsAsync()),
        ("Keys", static run => run.PrintsAsync("mail/code = 4711", "mail/from = shop@example.com")),
        ("JSON", static run => run.StoresAsync("jobs/1", """{"Name":"backup","Tries":3}""")),
        ("Transactions", static run => run.StoresAsync("owner", "me")),
        ("Watches", static run => run.PrintsChangeAsync("mail/size = 7")),
        ("Watches after a read", static run => run.PrintsChangeAsync("mail/size")),
        ("Keys that end with the program", static run => run.StoresAsync("workers/w1", "10.0.0.7:8080")),
        ("Locks", static run => run.StoresAsync("jobs/done", "yes")),
        ("Leaders", static run => run.StoresAsync(OldKey, null)),
        ("Leaders as a hosted service", CheckLeaderServiceAsync),
        ("Tests", static run => run.PrintsAsync()),
        ("Fakes", static run => run.PrintsAsync()),
        ("Services", CheckServicesAsync),
        ("Aspire", static async run => await UseAsync(await (await run.EndedAsync()).StartAppHostAsync())),
        ("A member inside a program", CheckMemberAsync),
    ];

    private const string OldKey = "tmp/old";

    /// <param name="connectionString">Null: each example gets a new server.</param>
    public static async Task RunAllAsync(string? connectionString, IReadOnlyList<Func<ExampleStage, CancellationToken, Task>> examples)
    {
        Assert.Equal(s_checks.Length, examples.Count);
        Directory.SetCurrentDirectory(AppContext.BaseDirectory);
        TextWriter report = Console.Out;
        foreach (((string name, Func<Run, Task> checkAsync), var example) in s_checks.Zip(examples))
        {
            await report.WriteLineAsync(name);
            await RunAsync(connectionString, example, checkAsync);
        }
        await report.WriteLineAsync($"{examples.Count} examples ran");
    }

    private static async Task RunAsync(
        string? connectionString, Func<ExampleStage, CancellationToken, Task> example, Func<Run, Task> checkAsync)
    {
        await using EtcdTestServer? server = connectionString is null ? await EtcdTestServer.StartAsync() : null;
        await using var stage = new ExampleStage(connectionString ?? server!.ConnectionString);
        await stage.Client.Kv.DeleteAsync(KeyRange.All);
        await stage.Client.Kv.PutAsync(OldKey, "x");
        using var stopping = new CancellationTokenSource();
        var printed = new StringWriter { NewLine = "\n" };
        Console.SetOut(printed);
        var run = new Run(stage, example(stage, stopping.Token), printed);

        await checkAsync(run);

        // The examples that go on end with their token, or with their lease.
        await stopping.CancelAsync();
        foreach (var lease in (await stage.Client.Lease.ListAsync()).Leases)
            await ((Task)stage.Client.Lease.RevokeAsync(lease.ID)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAny(run.Example).WaitAsync(Wait.Limit);
        Assert.Null(run.Example.Exception);
    }

    private static async Task CheckLeaderServiceAsync(Run run)
    {
        await (await run.EndedAsync()).StartWebHostAsync();
        await run.StoresAsync(OldKey, null);
    }

    private static async Task CheckServicesAsync(Run run)
    {
        WebApplication app = await (await run.EndedAsync()).StartWebHostAsync();
        await run.Stage.Client.Kv.PutAsync("settings/Mail/From", "shop@example.com");
        await Wait.UntilAsync(() => app.Configuration["Mail:From"] == "shop@example.com");
        IDistributedCache cache = app.Services.GetRequiredService<IDistributedCache>();
        await cache.SetStringAsync("page", "cached");
        Assert.Equal("cached", await cache.GetStringAsync("page"));
        IDistributedLockProvider locks = app.Services.GetRequiredService<IDistributedLockProvider>();
        await using (await locks.AcquireLockAsync("job"))
            Assert.Null(await locks.TryAcquireLockAsync("job"));
        app.Services.GetDataProtector("cookie").Protect("text");
        Assert.NotEmpty((await run.Stage.Client.Kv.RangeAsync(KeyRange.Prefix("data-protection/"))).Kvs);
        await Wait.UntilAsync(async () =>
            (await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["store"].Description);
    }

    private static async Task CheckMemberAsync(Run run)
    {
        await (await run.EndedAsync()).StartWebHostAsync();
        await UseAsync("etcd://127.0.0.1:2379");
    }

    private static async Task UseAsync(string connectionString)
    {
        using var client = new EtcdClient(connectionString);
        await client.Kv.PutAsync("a", "b");
        Assert.Equal("b", await client.Kv.GetStringAsync("a"));
    }

    private sealed record Run(ExampleStage Stage, Task Example, StringWriter Printed)
    {
        public async Task<ExampleStage> EndedAsync()
        {
            await Example.WaitAsync(Wait.Limit);
            return Stage;
        }

        public async Task PrintsAsync(params string[] lines)
        {
            await EndedAsync();
            Assert.Equal(lines, Printed.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        public Task StoresAsync(string key, string? value) =>
            Wait.UntilAsync(async () => Example.IsFaulted || await Stage.Client.Kv.GetStringAsync(key) == value, $"{key} = {value}");

        /// <summary>The watch begins at an unknown time, so the key is written until it reports that.</summary>
        public Task PrintsChangeAsync(string text) => Wait.UntilAsync(
            async () =>
            {
                await Stage.Client.Kv.PutAsync("mail/size", "7");
                lock (Console.Out) // The console's writer holds this lock while it writes.
                    return Example.IsFaulted || Printed.ToString().Contains(text, StringComparison.Ordinal);
            },
            text);
    }
}
