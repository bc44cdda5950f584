// Start several: one of them works. Another one takes over at once when it stops, and after 15 s when it crashes.
using Etcd.Client;
using Etcd.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Configuration["ConnectionStrings:store"] ??= "etcd://127.0.0.1:2379";
builder.AddEtcdClient("store");
builder.Services.AddEtcdLeaderService<Cleaner>("cleaner");
await builder.Build().RunAsync();

internal sealed class Cleaner : ILeaderWork
{
    public async Task RunAsync(IEtcdOwnership leadership, CancellationToken cancellationToken)
    {
        while (true)
        {
            Console.WriteLine("cleaning up");
            await Task.Delay(TimeSpan.FromMinutes(1), cancellationToken);
        }
    }
}
