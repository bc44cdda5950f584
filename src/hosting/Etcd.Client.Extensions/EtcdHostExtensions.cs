using Etcd.Client;
using Etcd.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Microsoft.Extensions.Hosting;

/// <summary>Adds an etcd client in the way of Aspire's client integrations. It works without Aspire as well.</summary>
public static class EtcdHostExtensions
{
    /// <summary>Adds a client and its health check. If the program uses OpenTelemetry, it also gets the client's traces and metrics.</summary>
    /// <param name="builder">Of the program.</param>
    /// <param name="name">Name of the connection string, of the keyed service and of the health check.</param>
    /// <param name="configure">Changes the options: <c>options => options with { … }</c>.</param>
    public static IHostApplicationBuilder AddEtcdClient(this IHostApplicationBuilder builder, string name, Func<EtcdClientOptions, EtcdClientOptions>? configure = null)
    {
        // Two health checks of one name would fail the start.
        if (!builder.Properties.TryAdd((typeof(EtcdClient), name), name))
            return builder;
        builder.Services.AddEtcdClient(name, configure)
            .ConfigureOpenTelemetryTracerProvider(static tracing => tracing.AddSource(EtcdTelemetry.Name))
            .ConfigureOpenTelemetryMeterProvider(static metrics => metrics.AddMeter(EtcdTelemetry.Name))
            .AddHealthChecks().AddEtcd(name);
        return builder;
    }
}
