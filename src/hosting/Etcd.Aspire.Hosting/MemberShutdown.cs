using Microsoft.Extensions.Hosting;

namespace Etcd.Aspire.Hosting;

/// <summary>Stops a member after Aspire has stopped. An app host that ends from <c>Run</c> does not dispose its services.</summary>
internal sealed class MemberShutdown(AppHostMember member) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => member.DisposeAsync().AsTask();
}
