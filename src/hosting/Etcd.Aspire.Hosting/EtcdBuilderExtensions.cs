using System.Net;
using Aspire.Hosting.ApplicationModel;
using Etcd.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds etcd to an Aspire application.</summary>
public static class EtcdBuilderExtensions
{
    /// <summary>Adds an etcd member that runs inside the app host, on the loopback address.</summary>
    /// <remarks>A published application gets no member. It takes the connection string of a cluster from the secret parameter
    /// <c>NAME-connection-string</c>.</remarks>
    /// <param name="builder">Of the app host.</param>
    /// <param name="name">Name of the resource and of its connection string.</param>
    /// <param name="port">For clients; null: a free one.</param>
    public static IResourceBuilder<EtcdResource> AddEtcd(this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        if (port is < 1 or > IPEndPoint.MaxPort)
            throw new ArgumentOutOfRangeException(nameof(port), port, "Use a port from 1 to 65535, or leave it out to get a free one.");
        if (builder.ExecutionContext.IsPublishMode)
        {
            ParameterResource cluster = builder.AddParameter($"{name}-connection-string", secret: true).Resource;
            return builder.AddResource(new EtcdResource(name, ReferenceExpression.Create($"{cluster}")));
        }

        var address = new MemberAddress(name);
        var resource = new EtcdResource(name, ReferenceExpression.Create($"etcd://{address}"));
        string check = $"{name}_check";
        builder.Services.AddKeyedSingleton(name, (_, _) => new AppHostMember(resource, address, port ?? 0));
        builder.Services.AddHealthChecks().Add(new HealthCheckRegistration(check, Member, failureStatus: null, tags: null));
        builder.Services.AddSingleton<IHostedService>(services => new MemberShutdown(Member(services)));
        return builder.AddResource(resource)
            .WithInitialState(new CustomResourceSnapshot { ResourceType = "etcd", State = KnownResourceStates.Starting, Properties = [] })
            .WithHealthCheck(check)
            .OnInitializeResource((_, aspire, _) =>
            {
                Member(aspire.Services).Start(aspire);
                return Task.CompletedTask;
            });

        AppHostMember Member(IServiceProvider services) => services.GetRequiredKeyedService<AppHostMember>(name);
    }

    /// <summary>Keeps the member's data from one run of the app host to the next.</summary>
    /// <param name="builder">From <see cref="AddEtcd"/>.</param>
    /// <param name="path">Absolute, or relative to the app host's project.</param>
    public static IResourceBuilder<EtcdResource> WithDataDirectory(this IResourceBuilder<EtcdResource> builder, string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }
}
