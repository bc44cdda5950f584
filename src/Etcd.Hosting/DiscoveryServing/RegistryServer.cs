using Etcd.Foundation.Logging;
using Etcd.Hosting.DiscoveryServing;

namespace Etcd.Hosting.Registry;

/// <summary>Another name of <see cref="DiscoveryServer"/>, for programs that were written with it.</summary>
[Obsolete("Use Etcd.Hosting.DiscoveryServing.DiscoveryServer.")]
public sealed class RegistryServer : IRunningServer
{
    private readonly DiscoveryServer _server;

    private RegistryServer(DiscoveryServer server) => _server = server;

    public Task<Exception?> Stopped => _server.Stopped;

    /// <inheritdoc cref="DiscoveryServer.StartAsync"/>
    public static async Task<RegistryServer> StartAsync(RegistryOptions options, Logger log, CancellationToken cancellationToken) =>
        new(await DiscoveryServer.StartAsync(options.Options, log, cancellationToken));

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
