using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Etcd.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Desktop.Guide;

/// <summary>What one example of the guide runs on: a client, and the host that the example asks for.</summary>
public sealed class ExampleStage(string connectionString) : IAsyncDisposable
{
    private WebApplicationBuilder? _web;
    private IDistributedApplicationBuilder? _aspire;
    private IAsyncDisposable? _host;

    public EtcdClient Client { get; } = new(connectionString);

    public string Address => Client.Endpoints[0];

    public WebApplicationBuilder NewWebHost()
    {
        _web = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", $"--ConnectionStrings:store={connectionString}"]);
        _web.Logging.ClearProviders();
        return _web;
    }

    /// <summary>The app host has no orchestrator, so it starts no project.</summary>
    public IDistributedApplicationBuilder NewAppHost()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory("Shop").FullName, "Shop.csproj"), "<Project />");
        _aspire = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = ["--DcpPublisher:CliPath=unused", "--DcpPublisher:DashboardPath=unused"],
            DisableDashboard = true,
            ProjectDirectory = Directory.CreateDirectory("AppHost").FullName,
        });
        _aspire.Services.AddLogging(static logging => logging.ClearProviders());
        return _aspire;
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is WebApplication web)
            await web.StopAsync();
        if (_host is not null)
            await _host.DisposeAsync();
        Client.Dispose();
    }

    internal async Task<WebApplication> StartWebHostAsync()
    {
        WebApplication app = _web!.Build();
        _host = app;
        await app.StartAsync();
        return app;
    }

    /// <returns>The connection string of the app host's member.</returns>
    internal async Task<string> StartAppHostAsync()
    {
        DistributedApplication app = _aspire!.Build();
        _host = app;
        EtcdResource store = _aspire.Resources.OfType<EtcdResource>().Single();
        ResourceLoggerService logs = app.Services.GetRequiredService<ResourceLoggerService>();
        await _aspire.Eventing.PublishAsync(
            new InitializeResourceEvent(store, _aspire.Eventing, logs, app.ResourceNotifications, app.Services));
        return (await store.ConnectionStringExpression.GetValueAsync(CancellationToken.None))!;
    }
}
