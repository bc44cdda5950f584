using System.Net;
using System.Text;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Metrics;
using Etcd.Grpc;
using Etcd.Grpc.Server;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>Traces arrive at a collector that speaks OTLP.</summary>
[SystemTest]
public sealed class TracingTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Calls_WithTracingOn_ReachTheCollector()
    {
        var received = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var export = new ServerMethod("opentelemetry.proto.collector.trace.v1.TraceService", "Export", MethodKind.Unary, call =>
        {
            received.TrySetResult(Encoding.UTF8.GetString(call.Message.Span));
            _ = call.StartMessage(0);
            return ValueTask.FromResult(GrpcStatus.Ok);
        });
        var methods = new ServerMethodTable([export]);
        await using var collector = new GrpcHost(methods, new OpenGate(), new GrpcServerMetrics(new MetricRegistry(), methods, withHandlingTime: false), new GrpcServerOptions(), Logger.None);
        collector.Listen(new IPEndPoint(IPAddress.Loopback, 0), ListenerRole.GrpcOnly);
        await collector.StartAsync(Cancellation);
        using var folder = new TempDirectory();
        string[] arguments =
        [
            $"--data-dir={folder.Combine("data")}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync",
            "--enable-distributed-tracing", $"--distributed-tracing-address={collector.EndPoints.First()}", "--distributed-tracing-sampling-rate=1000000", "--distributed-tracing-instance-id=m1",
        ];
        await using (EtcdServer server = await EtcdServer.StartAsync(CommandLine.Parse(arguments, new Dictionary<string, string>()).Options, Logger.None, Cancellation))
        {
            RealTool.Run(
                RealTool.Require("etcdctl", "etcd-client"), ["--endpoints", server.ClientEndPoints[0].ToString()!, "put", "a", "b"],
                environment: new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDCTL_API"] = "3" }).Succeeded();
        }
        // What was left is sent when the server stops.
        string spans = await received.Task.WaitAsync(TimeSpan.FromSeconds(30), Cancellation);
        Assert.Contains("etcdserverpb.KV/Put", spans, StringComparison.Ordinal);
        Assert.Contains("m1", spans, StringComparison.Ordinal);
    }

    private sealed class OpenGate : ICallGate
    {
        public GrpcStatus Enter(ServerCall call) => GrpcStatus.Ok;
    }
}
