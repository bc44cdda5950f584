using Etcd.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Etcd.Client.Extensions.Tests;

public sealed class ConfigurationTests(SharedServer server)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Settings_BelowAPrefix_AreReadAndFollowChanges()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        await client.Kv.PutAsync("/shop/Mail/From", "old", Cancellation);
        await client.Kv.PutAsync("/shop/Mail/Retries", "3", Cancellation);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddEtcd(server.Etcd.ConnectionString, "/shop/").Build();
        Assert.Equal("old", settings["Mail:From"]);

        await client.Kv.PutAsync("/shop/Mail/From", "new", Cancellation);
        await UntilAsync(settings, () => settings["Mail:From"] == "new");
        await client.Kv.DeleteAsync("/shop/Mail/Retries", Cancellation);
        await UntilAsync(settings, () => settings["Mail:Retries"] is null);
    }

    [Fact]
    public async Task Settings_Optional_ComeWhenTheServerDoes()
    {
        await using EtcdTestServer own = await EtcdTestServer.StartAsync(Cancellation);
        using (var client = new EtcdClient(own.Endpoint))
            await client.Kv.PutAsync("app/Color", "red", Cancellation);
        await own.StopMemberAsync(0);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddEtcd(own.ConnectionString, "app/", isOptional: true).Build();
        Assert.Null(settings["Color"]);

        await own.StartMemberAsync(0, Cancellation);

        await UntilAsync(settings, () => settings["Color"] == "red");
    }

    [Fact, SystemTest]
    public async Task Settings_DirectoryIsReplacedByOneWithTheSameRevision_AreReadAgain()
    {
        await using TestKit.RealEtcd own = await TestKit.RealEtcd.StartAsync();
        using var client = new EtcdClient(own.Endpoint);
        using var folder = new TestKit.TempDirectory();
        await client.Kv.PutAsync("app/Color", "green", Cancellation);
        await own.StopAsync();
        Directory.Move(own.DataDirectory, folder.Combine("green"));
        await own.StartAgainAsync();
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddEtcd($"etcd://{own.Endpoint}", "app/").Build();
        await client.Kv.PutAsync("app/Color", "red", Cancellation);
        await UntilAsync(settings, () => settings["Color"] == "red");

        await own.StopAsync();
        Directory.Delete(own.DataDirectory, recursive: true);
        Directory.Move(folder.Combine("green"), own.DataDirectory);
        await own.StartAgainAsync();

        await UntilAsync(settings, () => settings["Color"] == "green");
    }

    [Fact]
    public async Task Value_ThatTheProgramRejects_IsLoggedAndLaterOnesArrive()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        var log = new FirstProblem();
        EtcdClientOptions options = EtcdClientOptions.Parse(server.Etcd.ConnectionString);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddEtcd(options, "/mail/", isOptional: false, log).Build();
        using IDisposable binding = ChangeToken.OnChange(settings.GetReloadToken, () => settings.GetValue<int>("Port"));

        await client.Kv.PutAsync("/mail/Port", "58y", Cancellation);
        Assert.Contains("Port", (await log.Seen.Task.WaitAsync(s_patience, Cancellation))!.Message, StringComparison.Ordinal);
        await client.Kv.PutAsync("/mail/Port", "587", Cancellation);

        await UntilAsync(settings, () => settings["Port"] == "587");
    }

    [Fact]
    public async Task Dispose_InACallbackAndAgain_Returns()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        using var settings = (ConfigurationRoot)new ConfigurationBuilder().AddEtcd(server.Etcd.ConnectionString, "/disposed/").Build();
        var disposed = new TaskCompletionSource();
        settings.GetReloadToken().RegisterChangeCallback(_ => { settings.Dispose(); disposed.SetResult(); }, null);

        await client.Kv.PutAsync("/disposed/a", "b", Cancellation);

        await disposed.Task.WaitAsync(s_patience, Cancellation);
    }

    private static async Task UntilAsync(IConfiguration settings, Func<bool> isSo)
    {
        var reloaded = new SemaphoreSlim(0);
        using IDisposable following = ChangeToken.OnChange(settings.GetReloadToken, () => reloaded.Release());
        while (!isSo())
            Assert.True(await reloaded.WaitAsync(s_patience, Cancellation), "the settings have not changed");
    }

    private sealed class FirstProblem : ILogger
    {
        public TaskCompletionSource<Exception?> Seen { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Seen.TrySetResult(exception);
    }
}
