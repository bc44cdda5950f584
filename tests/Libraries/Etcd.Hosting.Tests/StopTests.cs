using System.Diagnostics;
using System.Net;
using Etcd.Client;
using Etcd.Foundation.Logging;
using Etcd.Grpc.Client;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Rpc;
using Etcd.TestKit;
using Google.Protobuf.WellKnownTypes;

namespace Etcd.Hosting.Tests;

/// <summary>A stop in order.</summary>
public sealed class StopTests
{
    private const int Serving = 1, NotServing = 2;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Stop_SaysNotServingFirst()
    {
        using var folder = new TempDirectory();
        EtcdServer server = await StartAsync(folder);
        using var channel = new GrpcChannel(new GrpcTarget("127.0.0.1", ((IPEndPoint)server.ClientEndPoints[0]).Port), new GrpcChannelOptions());
        // Its messages are a string and an int32 in field 1, as the well-known wrappers are.
        await using IStreamCall<StringValue, Int32Value> watch = await channel.OpenStreamAsync(
            new GrpcMethod<StringValue, Int32Value>("/grpc.health.v1.Health/Watch", Int32Value.Parser), new CallOptions(), Cancellation);
        await watch.WriteAsync(new StringValue(), Cancellation);
        await watch.CompleteWritesAsync();
        Assert.Equal(Serving, (await watch.ReadAsync(Cancellation))!.Value);
        Task stopped = server.DisposeAsync().AsTask();
        Assert.Equal(NotServing, (await watch.ReadAsync(Cancellation))!.Value);
        await stopped;
    }

    [Fact]
    public async Task Stop_WithAStalledSnapshotDownload_WaitsForItOnlyOnce()
    {
        using var folder = new TempDirectory();
        EtcdServer server = await StartAsync(folder);
        using var client = new EtcdClient(new EtcdClientOptions { Endpoints = [$"http://{server.ClientEndPoints[0]}"] });
        // A member drains its clients only if they have another member to go to.
        await client.Cluster.AddAsync(["http://127.0.0.1:1"], isLearner: true, Cancellation);
        for (int key = 0; key < 40; key++)
            await client.Kv.PutAsync($"k{key}", new string('x', 1_000_000), Cancellation);
        await using IAsyncEnumerator<SnapshotResponse> download =
            client.Maintenance.SnapshotAsync(Cancellation).GetAsyncEnumerator(Cancellation);
        Assert.True(await download.MoveNextAsync());

        long started = Stopwatch.GetTimestamp();
        await server.DisposeAsync();

        TimeSpan requestTimeout = TimeSpan.FromSeconds(7);
        Assert.InRange(Stopwatch.GetElapsedTime(started), requestTimeout, 2 * requestTimeout);
    }

    private static Task<EtcdServer> StartAsync(TempDirectory folder)
    {
        string[] arguments =
        [
            $"--data-dir={folder.Combine("data")}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1",
            "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync",
        ];
        return EtcdServer.StartAsync(CommandLine.Parse(arguments, new Dictionary<string, string>()).Options, Logger.None, Cancellation);
    }
}
