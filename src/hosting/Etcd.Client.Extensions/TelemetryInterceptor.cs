using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Etcd.Client.Extensions;

/// <summary>The names under which a client of <c>AddEtcdClient</c> reports its calls to OpenTelemetry: <c>AddSource(EtcdTelemetry.Name)</c>,
/// <c>AddMeter(EtcdTelemetry.Name)</c>.</summary>
public static class EtcdTelemetry
{
    /// <summary>Name of the <see cref="ActivitySource"/> and of the <see cref="Meter"/>.</summary>
    public const string Name = "Etcd.Client";

    internal static readonly ActivitySource Source = new(Name);

    private static readonly Meter s_meter = new(Name);

    internal static readonly Histogram<double> Duration = s_meter.CreateHistogram<double>("rpc.client.call.duration", "s", "Duration of calls to etcd.");
}

/// <summary>An activity and a measurement for each unary call, with OpenTelemetry's names for remote procedure calls.</summary>
/// <remarks>Watches are left out: they last as long as the program.</remarks>
internal sealed class TelemetryInterceptor(IReadOnlyList<string> endpoints) : Interceptor
{
    // Which member a call goes to is decided later. With one member it is known.
    private readonly string? _server = endpoints is [var only] ? only : null;

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context, AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        if (!EtcdTelemetry.Duration.Enabled && !EtcdTelemetry.Source.HasListeners())
            return continuation(request, context);
        string method = $"{context.Method.ServiceName}/{context.Method.Name}";
        Activity? outer = Activity.Current, activity = EtcdTelemetry.Source.StartActivity(method, ActivityKind.Client);
        long begin = Stopwatch.GetTimestamp();
        AsyncUnaryCall<TResponse> call = continuation(request, context);
        Activity.Current = outer; // The activity goes on after this method; what the caller does in the meantime is not part of it.
        return new AsyncUnaryCall<TResponse>(
            ReportAsync(call.ResponseAsync, activity, method, begin), call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private async Task<TResponse> ReportAsync<TResponse>(Task<TResponse> response, Activity? activity, string method, long begin)
    {
        StatusCode status = StatusCode.OK;
        try
        {
            return await response.ConfigureAwait(false);
        }
        catch (RpcException problem)
        {
            status = problem.StatusCode;
            activity?.SetStatus(ActivityStatusCode.Error, problem.Status.Detail);
            throw;
        }
        finally
        {
            var tags = new TagList { { "rpc.system.name", "grpc" }, { "rpc.method", method }, { "rpc.response.status_code", Name(status) } };
            if (_server is not null)
                tags.Add("server.address", _server);
            if (status != StatusCode.OK)
                tags.Add("error.type", Name(status));
            EtcdTelemetry.Duration.Record(Stopwatch.GetElapsedTime(begin).TotalSeconds, tags);
            if (activity is not null)
            {
                foreach (KeyValuePair<string, object?> tag in tags)
                    activity.SetTag(tag.Key, tag.Value);
                activity.Dispose();
            }
        }
    }

    /// <summary>As gRPC's own documents write it: DEADLINE_EXCEEDED.</summary>
    private static string Name(StatusCode code) => JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString());
}
