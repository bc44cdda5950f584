using System.Diagnostics;
using Etcd.Foundation.Logging;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Networking.Dialling;
using Etcd.Server.Boot;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using StatusCode = Etcd.Protocol.Errors.StatusCode;

namespace Etcd.Hosting.Tracing;

/// <summary>Sends a span for each sampled call of the v3 API to an OpenTelemetry collector (<c>--enable-distributed-tracing</c>), with the names that Go's
/// server gives them.</summary>
/// <remarks>A span is made when its call has ended: a call that is not sampled costs one decision.</remarks>
internal sealed class CallTraces : ICallListener, IDisposable
{
    private const double Million = 1_000_000;
    private const string SourceName = "etcd.calls";

    private readonly ActivitySource _source = new(SourceName);
    private readonly TracerProvider _provider;

    private CallTraces(TracingSettings settings, Uri collector)
    {
        // Compat: a caller that traces decides for its calls, as in Go's server.
        var sampler = new ParentBasedSampler(new TraceIdRatioBasedSampler(Math.Clamp(settings.SamplesPerMillion / Million, 0, 1)));
        _provider = Sdk.CreateTracerProviderBuilder()
            .AddSource(SourceName)
            .SetSampler(sampler)
            .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddService(
                settings.ServiceName, autoGenerateServiceInstanceId: false, serviceInstanceId: settings.InstanceId.Length > 0 ? settings.InstanceId : null))
            .AddOtlpExporter(exporter =>
            {
                (exporter.Endpoint, exporter.Protocol) = (collector, OtlpExportProtocol.Grpc);
                exporter.HttpClientFactory = () => NewClient(TimeSpan.FromMilliseconds(exporter.TimeoutMilliseconds));
            })
            .Build();
    }

    /// <returns>Null if tracing is off.</returns>
    /// <exception cref="BootException">The collector's address is not one.</exception>
    public static CallTraces? Start(TracingSettings settings, Logger log)
    {
        if (!settings.IsOn)
            return null;
        if (!Uri.TryCreate("http://" + settings.Address, UriKind.Absolute, out Uri? collector))
            throw new BootException($"\"{settings.Address}\" is not an address of a collector", "write --distributed-tracing-address=host:port");
        log.For("tracing").Info(
            "distributed tracing enabled",
            ("address", settings.Address), ("service-name", settings.ServiceName), ("service-instance-id", settings.InstanceId), ("sampling-rate", settings.SamplesPerMillion));
        return new CallTraces(settings, collector);
    }

    public void Ended(Call call, GrpcStatus status)
    {
        if (call is not ServerCall { Method: var method })
            return;
        _ = ActivityContext.TryParse(call.GetHeader("traceparent"), call.GetHeader("tracestate"), isRemote: true, out ActivityContext caller);
        using Activity? span = _source.CreateActivity($"{method.Service}/{method.Name}", ActivityKind.Server, caller);
        if (span is null)
            return;
        DateTime ended = DateTime.UtcNow;
        span.SetStartTime(ended - call.Elapsed);
        span.Start();
        span.SetTag("rpc.system", "grpc").SetTag("rpc.service", method.Service).SetTag("rpc.method", method.Name).SetTag("rpc.grpc.status_code", (int)status.Code);
        if (status.Code is StatusCode.Unknown or StatusCode.DeadlineExceeded or StatusCode.Unimplemented or StatusCode.Internal or StatusCode.Unavailable or StatusCode.DataLoss)
            span.SetStatus(ActivityStatusCode.Error, status.Message);
        span.SetEndTime(ended);
    }

    /// <summary>Sends what is left.</summary>
    public void Dispose()
    {
        _provider.Dispose();
        _source.Dispose();
    }

    private static HttpClient NewClient(TimeSpan limit) =>
        new(new SocketsHttpHandler { ConnectCallback = Dialer.Tunnelling.OpenAsync, UseProxy = false }) { Timeout = limit };
}
