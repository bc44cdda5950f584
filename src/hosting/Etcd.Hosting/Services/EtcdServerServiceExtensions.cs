using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Services;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Runs an etcd member as part of another program.</summary>
public static class EtcdServerServiceExtensions
{
    /// <summary>Starts a member with the program and stops it with it. Services that are added later start when it serves.</summary>
    /// <param name="services">Of a program with a host.</param>
    /// <param name="flags">Those of the program <c>etcd</c>: <c>"--data-dir=/var/lib/app/etcd", "--listen-client-urls=http://127.0.0.1:2379"</c>. The variables
    /// <c>ETCD_…</c> count as well.</param>
    /// <exception cref="ArgumentException">There is no such flag, or its value is wrong.</exception>
    public static IServiceCollection AddEtcdServer(this IServiceCollection services, params string[] flags)
    {
        ParsedCommandLine parsed = CommandLine.Parse(flags, ProcessVariables.ReadAll());
        if (parsed.Failure is { } refused)
            throw new ArgumentException(refused, nameof(flags));
        return services.AddSingleton<IHostedService>(provider => new EtcdServerService(
            parsed, provider.GetRequiredService<ILogger<EtcdServerService>>(), provider.GetRequiredService<IHostApplicationLifetime>()));
    }
}
