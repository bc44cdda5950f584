using System.Net;
using System.Net.Sockets;
using Aspire.Hosting.ApplicationModel;
using Etcd.Client;
using Etcd.Client.Extensions;
using Etcd.Foundation.Logging;
using Etcd.Hosting;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Services;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Etcd.Aspire.Hosting;

/// <summary>Runs the member of a resource in the app host's process, and reports its state, log and health to Aspire.</summary>
/// <param name="port">For clients; 0: a free one.</param>
internal sealed class AppHostMember(EtcdResource resource, MemberAddress address, int port) : IHealthCheck, IAsyncDisposable, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private volatile EtcdHealthCheck? _health;

    public void Start(InitializeResourceEvent aspire) => _running = Task.Run(() => RunAsync(aspire), CancellationToken.None);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        _health?.CheckHealthAsync(context, cancellationToken) ?? Task.FromResult(HealthCheckResult.Unhealthy("the member is not running"));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private async Task RunAsync(InitializeResourceEvent aspire)
    {
        var log = new Logger(new HostLogSink(aspire.Logger), LogLevel.Info, TimeProvider.System);
        DirectoryInfo? temporary = null;
        try
        {
            await aspire.Eventing.PublishAsync(new BeforeResourceStartedEvent(resource, aspire.Services), _stopping.Token);
            string folder = resource.DataDirectory ?? (temporary = Directory.CreateTempSubdirectory("etcd-aspire-")).FullName;
            await ServeAsync(folder, aspire, log);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            address.Source.TrySetCanceled(_stopping.Token);
        }
        catch (Exception problem)
        {
            log.Error("the member cannot run", ("error", problem.Message));
            string state = address.Source.TrySetException(problem) ? KnownResourceStates.FailedToStart : KnownResourceStates.Exited;
            await ShowAsync(aspire, shown => shown with { State = state, ExitCode = 1, Urls = [] });
        }
        finally
        {
            _health = null;
            temporary?.Delete(recursive: true);
        }
    }

    private async Task ServeAsync(string folder, InitializeResourceEvent aspire, Logger log)
    {
        Uri clients = new($"http://127.0.0.1:{(port == 0 ? FreePort() : port)}"), peers = new("http://127.0.0.1:0");
        var options = new ServerOptions
        {
            Member =
            {
                Name = resource.Name,
                DataDirectory = folder,
                InitialCluster = $"{resource.Name}={peers.OriginalString}",
            },
            ListenClientUrls = [clients],
            AdvertiseClientUrls = [clients],
            ListenPeerUrls = [peers],
            InitialAdvertisePeerUrls = [peers],
        };
        await using EtcdServer server = await EtcdServer.StartAsync(options, log, _stopping.Token);
        using var client = new EtcdClient(clients.OriginalString);
        _health = new EtcdHealthCheck(client);
        address.Source.SetResult($"{clients.Host}:{clients.Port}");
        await aspire.Eventing.PublishAsync(new ConnectionStringAvailableEvent(resource, aspire.Services), _stopping.Token);
        await ShowAsync(aspire, shown => shown with
        {
            State = KnownResourceStates.Running,
            StartTimeStamp = DateTime.UtcNow,
            Urls = [new UrlSnapshot("console", $"{clients}console/", IsInternal: false)],
        });
        throw await server.Stopped.WaitAsync(_stopping.Token) ?? new InvalidOperationException("it was removed from its cluster");
    }

    private async Task ShowAsync(InitializeResourceEvent aspire, Func<CustomResourceSnapshot, CustomResourceSnapshot> change)
    {
        try
        {
            await aspire.Notifications.PublishUpdateAsync(resource, change);
        }
        catch (ObjectDisposedException)
        {
            // The app host closes its service provider before it disposes the services, and this member is one of them.
        }
    }

    // The member advertises its port to clients, so the number has to be known before it listens.
    private static int FreePort()
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        probe.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return ((IPEndPoint)probe.LocalEndPoint!).Port;
    }
}
