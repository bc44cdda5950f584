using System.Diagnostics.CodeAnalysis;
using Etcd.Client;
using Etcd.Client.Extensions;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds an etcd client, and what stands on it, to a program's services.</summary>
public static class EtcdServiceExtensions
{
    /// <summary>Adds a client for the connection string of a name: <c>"ConnectionStrings": { "store": "etcd://m1:2379,m2:2379" }</c>, or the variable
    /// <c>ConnectionStrings__store</c>. See <see cref="EtcdClientOptions.Parse"/> for what it may say.</summary>
    /// <param name="services">Gets one <see cref="EtcdClient"/> for the whole program. The first one is the plain service; each is the
    /// keyed service of its name. The same holds for <see cref="IEtcdClient"/>, <see cref="IKvClient"/> and
    /// <see cref="ILeaseClient"/>.</param>
    /// <param name="name">Name of the connection string.</param>
    /// <param name="configure">Changes the options: <c>options => options with { … }</c>.</param>
    public static IServiceCollection AddEtcdClient(this IServiceCollection services, string name, Func<EtcdClientOptions, EtcdClientOptions>? configure = null)
    {
        services.TryAddKeyedSingleton(name, (provider, _) =>
        {
            string text = provider.GetRequiredService<IConfiguration>().GetConnectionString(name) ?? throw new InvalidOperationException(
                $"There is no connection string \"{name}\". Set the variable ConnectionStrings__{name}=etcd://127.0.0.1:2379, or \"{name}\" below \"ConnectionStrings\" in appsettings.json.");
            EtcdClientOptions options = EtcdClientOptions.Parse(text);
            options = options with
            {
                Interceptors = [new TelemetryInterceptor(options.Endpoints), .. options.Interceptors],
                Logger = provider.GetService<ILoggerFactory>()?.CreateLogger("Etcd.Client"),
            };
            return new EtcdClient(configure?.Invoke(options) ?? options);
        });
        services.TryAddSingleton(provider => provider.GetRequiredKeyedService<EtcdClient>(name));
        services.TryAddKeyedSingleton<IEtcdClient>(name, (provider, _) => provider.GetRequiredKeyedService<EtcdClient>(name));
        services.TryAddKeyedSingleton(name, (provider, _) => provider.GetRequiredKeyedService<IEtcdClient>(name).Kv);
        services.TryAddKeyedSingleton(name, (provider, _) => provider.GetRequiredKeyedService<IEtcdClient>(name).Lease);
        // Each stands on the one before, so that a test has to replace only IEtcdClient.
        services.TryAddSingleton<IEtcdClient>(static provider => provider.GetRequiredService<EtcdClient>());
        services.TryAddSingleton(static provider => provider.GetRequiredService<IEtcdClient>().Kv);
        services.TryAddSingleton(static provider => provider.GetRequiredService<IEtcdClient>().Lease);
        return services;
    }

    /// <summary>Adds a hosted service that runs <typeparamref name="TWork"/> while this instance of the program is the leader.</summary>
    /// <param name="services">Has a client from <see cref="AddEtcdClient"/>; the first one is used.</param>
    /// <param name="name">Of the election.</param>
    /// <param name="options">Null: the defaults.</param>
    public static IServiceCollection AddEtcdLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TWork>(
        this IServiceCollection services, string name, LeaderOptions? options = null)
        where TWork : class, ILeaderWork
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        services.TryAddScoped<TWork>();
        services.AddSingleton(new UsedPrefix("the leader service", name + "/"));
        // AddHostedService would drop a second election with the same work.
        return services.AddSingleton<IHostedService>(provider => new LeaderService<TWork>(provider, name, options ?? new()));
    }

    /// <summary>Adds a check that a quorum answers, and that the user may use the keys of the client and its services.</summary>
    /// <param name="builder">Has a client from <see cref="AddEtcdClient"/>.</param>
    /// <param name="name">The client's name, and the check's; null: the first client.</param>
    /// <param name="tags">For the choice of checks.</param>
    /// <param name="timeout">How long the cluster may take; null: 5 s.</param>
    public static IHealthChecksBuilder AddEtcd(
        this IHealthChecksBuilder builder, string? name = null, IEnumerable<string>? tags = null, TimeSpan? timeout = null)
    {
        // The check remembers which keys it may read, so it is made only once.
        object key = new();
        builder.Services.AddKeyedSingleton(key, (provider, _) =>
        {
            EtcdClient client = Client(provider, name);
            bool isFirst = client == provider.GetService<EtcdClient>();
            return new EtcdHealthCheck(client, timeout, isFirst ? provider.GetServices<UsedPrefix>() : null);
        });
        return builder.Add(new HealthCheckRegistration(
            name ?? "etcd", provider => provider.GetRequiredKeyedService<EtcdHealthCheck>(key), failureStatus: null, tags));
    }

    /// <summary>Adds <see cref="IDistributedCache"/> with the first client.</summary>
    /// <param name="services">Has a client from <see cref="AddEtcdClient"/>.</param>
    /// <param name="prefix">Begins the key of each entry in etcd.</param>
    public static IServiceCollection AddEtcdCache(this IServiceCollection services, string prefix = "cache/") =>
        services.AddSingleton(new UsedPrefix("the cache", prefix)).AddSingleton<IDistributedCache>(provider => new EtcdCache(
            provider.GetRequiredService<EtcdClient>(), prefix, provider.GetService<TimeProvider>() ?? TimeProvider.System));

    /// <summary>Adds <see cref="IDistributedLockProvider"/> with the first client.</summary>
    /// <param name="services">Has a client from <see cref="AddEtcdClient"/>.</param>
    /// <param name="prefix">Begins the key of each lock in etcd.</param>
    public static IServiceCollection AddEtcdLocks(this IServiceCollection services, string prefix = "locks/") =>
        services.AddSingleton(new UsedPrefix("the lock provider", prefix))
            .AddSingleton<IDistributedLockProvider>(provider => new EtcdLockProvider(provider.GetRequiredService<EtcdClient>(), prefix));

    /// <summary>Keeps the keys of Data Protection in etcd, so that all instances of a program read each other's cookies.</summary>
    /// <param name="builder">Belongs to services with a client from <see cref="AddEtcdClient"/>.</param>
    /// <param name="prefix">Begins each key in etcd. Give nobody else the right to read it, or protect the keys with a certificate.</param>
    public static IDataProtectionBuilder PersistKeysToEtcd(this IDataProtectionBuilder builder, string prefix = "data-protection/")
    {
        builder.Services.AddSingleton(new UsedPrefix("Data Protection", prefix));
        builder.Services.AddSingleton<IConfigureOptions<KeyManagementOptions>>(provider =>
            new ConfigureOptions<KeyManagementOptions>(options => options.XmlRepository = new EtcdXmlRepository(provider.GetRequiredService<EtcdClient>(), prefix)));
        return builder;
    }

    private static EtcdClient Client(IServiceProvider provider, string? name) =>
        name is null ? provider.GetRequiredService<EtcdClient>() : provider.GetRequiredKeyedService<EtcdClient>(name);
}
