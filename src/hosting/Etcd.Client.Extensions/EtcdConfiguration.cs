using Etcd.Client;
using Etcd.Client.Extensions;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.Configuration;

/// <summary>Adds settings from etcd to a program's configuration.</summary>
public static class EtcdConfigurationExtensions
{
    /// <summary>Reads all keys below a prefix, and again when they change: <c>/app/Logging/LogLevel/Default</c> is <c>Logging:LogLevel:Default</c>.</summary>
    /// <param name="builder">Later sources replace the settings of earlier ones.</param>
    /// <param name="connectionString">See <see cref="EtcdClientOptions.Parse"/>.</param>
    /// <param name="prefix">What the keys begin with, such as <c>/app/</c>; it is not part of the settings' names.</param>
    /// <param name="isOptional">Start without these settings if no member can be reached; they come when one can.</param>
    public static IConfigurationBuilder AddEtcd(this IConfigurationBuilder builder, string connectionString, string prefix, bool isOptional = false) =>
        builder.Add(new EtcdConfigurationSource(EtcdClientOptions.Parse(connectionString), prefix, isOptional, log: null));

    /// <summary>As <see cref="AddEtcd(IConfigurationBuilder, string, string, bool)"/>, with options for what a connection string cannot say.</summary>
    public static IConfigurationBuilder AddEtcd(this IConfigurationBuilder builder, EtcdClientOptions options, string prefix, bool isOptional = false) =>
        builder.Add(new EtcdConfigurationSource(options, prefix, isOptional, log: null));

    /// <summary>As <see cref="AddEtcd(IConfigurationBuilder, EtcdClientOptions, string, bool)"/>. A change that the program rejects, and a
    /// failure to read changes, go to <paramref name="log"/> instead of standard error.</summary>
    public static IConfigurationBuilder AddEtcd(
        this IConfigurationBuilder builder, EtcdClientOptions options, string prefix, bool isOptional, ILogger log) =>
        builder.Add(new EtcdConfigurationSource(options, prefix, isOptional, log));

    private sealed class EtcdConfigurationSource(EtcdClientOptions options, string prefix, bool isOptional, ILogger? log)
        : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) =>
            new EtcdConfigurationProvider(new EtcdClient(options with { Logger = options.Logger ?? log }), prefix, isOptional, log);
    }
}
