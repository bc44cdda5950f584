using Etcd.Client.V2;
using Etcd.Protocol.Rpc;
using Etcd.Testing;
using Etcd.TestKit;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>Calls from the UI thread of a desktop program. If that thread waits for a call, any work posted to it is a deadlock.</summary>
public sealed class CallerContextTests(SharedServer server)
{
    private readonly string _key = Guid.NewGuid().ToString();
    private readonly UiContext _ui = new();

    [Fact]
    public async Task TestServer_StartsAndStops_PostsNothing()
    {
        EtcdTestServer etcd = await _ui.Call(() => EtcdTestServer.StartAsync(Cancellation));
        await _ui.Call(() => etcd.StopMemberAsync(0));
        await _ui.Call(() => etcd.StartMemberAsync(0, Cancellation));
        await _ui.Call(() => etcd.RestartAsync(Cancellation));
        await _ui.Call(() => etcd.DisposeAsync().AsTask());

        Assert.Equal(0, _ui.Posts);
    }

    [Fact]
    public async Task HostedMember_StartsAndStops_PostsNothing()
    {
        using var folder = new TempDirectory();
        string client = $"http://127.0.0.1:{Ports.Next()}", peer = $"http://127.0.0.1:{Ports.Next()}";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddEtcdServer(
            $"--data-dir={folder.Combine("etcd")}", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}");
        using IHost program = builder.Build();

        await _ui.Call(() => program.StartAsync(Cancellation));
        await _ui.Call(() => program.StopAsync(Cancellation));

        Assert.Equal(0, _ui.Posts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task FirstCall_ConnectsAndLogsIn_PostsNothing(bool usesTls)
    {
        await using EtcdTestServer etcd = await EtcdTestServer.StartAsync(new EtcdTestServerOptions { Tls = usesTls }, Cancellation);
        using var client = new EtcdClient(EtcdClientOptions.Parse(etcd.ConnectionString) with { Credentials = new("me", "secret") });

        await _ui.Call(() => client.Kv.GetStringAsync(_key));

        Assert.Equal(0, _ui.Posts);
    }

    [Fact]
    public async Task KeysAndStreams_PostNothing()
    {
        using EtcdClient client = server.Etcd.CreateClient();

        PutResponse put = await _ui.Call(() => client.Kv.PutAsync(_key, "a", TimeSpan.FromHours(1)));
        await _ui.Call(() => client.Kv.Txn().Then(Operation.Put(_key, "b")).CommitAsync());
        await ReadOneAsync(client.Kv.ReadAllAsync(_key));
        await ReadOneAsync(client.WatchFromAsync(_key, put.Header.Revision));
        await ReadOneAsync(client.Maintenance.SnapshotAsync());

        Assert.Equal(0, _ui.Posts);
    }

    [Fact]
    public async Task LocksAndElections_PostNothing()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        var election = new Election(client, _key);

        IEtcdLock held = await _ui.Call(() => client.LockAsync(_key));
        await _ui.Call(() => held.DisposeAsync().AsTask());
        Session session = await _ui.Call(() => Session.StartAsync(client, ttlSeconds: 3600));
        await _ui.Call(() => election.CampaignAsync(session, ByteString.Empty));
        await ReadOneAsync(election.ObserveAsync());
        await ReadOneAsync(client.Lease.KeepAliveAsync(session.LeaseId));
        await _ui.Call(() => session.DisposeAsync().AsTask());

        Assert.Equal(0, _ui.Posts);
    }

    [Fact]
    public async Task CacheAndV2_PostNothing()
    {
        await using ServiceProvider services = server.Services(static all => all.AddEtcdCache());
        var endpoint = new Uri(server.Etcd.Endpoint);
        using var v2 = new V2Client(new V2ClientOptions { Endpoints = [endpoint] });

        await _ui.Call(() => services.GetRequiredService<IDistributedCache>().SetAsync(_key, [1]));
        await _ui.Call(() => v2.ReadAsync(endpoint, "/version", Cancellation));

        Assert.Equal(0, _ui.Posts);
    }

    [Fact]
    public async Task WorkOfLeadersAndTransactions_RunsOnTheCallersContext()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        List<SynchronizationContext?> seen = [];

        await _ui.Call(() => Stm.RunAsync(client, StmIsolation.Serializable, async (transaction, token) =>
        {
            seen.Add(SynchronizationContext.Current);
            if (await transaction.GetAsync(_key, token) != "conflict")
                await client.Kv.PutAsync(_key, "conflict", token);
        }));
        await _ui.Call(() => client.RunAsLeaderAsync(_key, (_, _) =>
        {
            seen.Add(SynchronizationContext.Current);
            return Task.CompletedTask;
        }));

        Assert.Equal([_ui, _ui, _ui], seen);
    }

    [Fact]
    public async Task SharedWatchStream_DoesNotKeepTheContextOfItsFirstCaller()
    {
        var request = new AsyncLocal<string> { Value = "the first request" };
        var seen = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var onStream = new OnStream(() => seen.TrySetResult(request.Value));
        using var client = new EtcdClient(EtcdClientOptions.Parse(server.Etcd.ConnectionString) with { Interceptors = [onStream] });
        PutResponse put = await client.Kv.PutAsync(_key, "a");

        await client.WatchFromAsync(_key, put.Header.Revision).FirstAsync();

        Assert.Null(await seen.Task);
    }

    private async Task ReadOneAsync<T>(IAsyncEnumerable<T> stream)
    {
        IAsyncEnumerator<T> reader = stream.GetAsyncEnumerator(Cancellation);
        Assert.True(await _ui.Call(() => reader.MoveNextAsync().AsTask()));
        await _ui.Call(() => reader.DisposeAsync().AsTask());
    }

    private sealed class OnStream(Action opening) : Interceptor
    {
        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            ClientInterceptorContext<TRequest, TResponse> context, AsyncDuplexStreamingCallContinuation<TRequest, TResponse> continuation)
        {
            opening();
            return continuation(context);
        }
    }

    /// <summary>Counts the posted work, and runs it so that a test fails instead of hanging.</summary>
    private sealed class UiContext : SynchronizationContext
    {
        private int _posts;

        public int Posts => Volatile.Read(ref _posts);

        public T Call<T>(Func<T> call)
        {
            SynchronizationContext? outer = Current;
            SetSynchronizationContext(this);
            try
            {
                return call();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref _posts);
            ThreadPool.QueueUserWorkItem(_ => Call(() =>
            {
                d(state);
                return true;
            }));
        }
    }
}
