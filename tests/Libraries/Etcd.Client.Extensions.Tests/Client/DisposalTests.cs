using Grpc.Core;
using Grpc.Core.Interceptors;
using static Etcd.Client.Extensions.Tests.Client.Waiting;

namespace Etcd.Client.Extensions.Tests.Client;

/// <summary>After disposal no call waits, and no call connects again.</summary>
public sealed class DisposalTests(SharedServer server)
{
    private readonly string _key = Guid.NewGuid().ToString();

    [Fact]
    public async Task Client_CallsWaitForTheLogin_AllEnd()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = server.Etcd.Endpoints,
            Credentials = new("me", "secret"),
            Interceptors = [new HeldCalls(gate.Task)],
        });
        Task first = client.Kv.GetAsync(_key), second = client.Kv.GetAsync(_key);

        client.Dispose();
        gate.SetResult();

        await EndsAsync(first);
        await EndsAsync(second);
    }

    [Fact]
    public async Task Client_CallToOneMember_OpensNoConnection()
    {
        EtcdClient client = server.Etcd.CreateClient();

        client.Dispose();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.Maintenance.StatusAsync(server.Etcd.Endpoint + "/"));
    }

    [Fact]
    public async Task Client_WithWatchLockAndWaiter_EndsThem()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        await using IEtcdLock held = await client.LockAsync(_key);
        Task waiter = client.LockAsync(_key), watch = client.WatchKeyAsync(_key).FirstAsync().AsTask();
        await client.QueuedAsync(_key, 2);

        client.Dispose();

        await EndsAsync(watch);
        await EndsAsync(waiter);
        await CancelledAsync(held.Lost);
    }

    [Fact]
    public async Task Watcher_WhileItIsRead_DoesNotResume()
    {
        using EtcdClient client = server.Etcd.CreateClient();
        long revision = (await client.Kv.PutAsync(_key, "a")).Header.Revision;
        Watcher watcher = client.Watch.Open(_key, new WatchOptions { StartRevision = revision });
        await watcher.NextAsync();
        Task next = watcher.NextAsync();

        await watcher.DisposeAsync();
        await client.Kv.PutAsync(_key, "b");

        await Assert.ThrowsAsync<ObjectDisposedException>(next.Soon);
    }

    /// <summary>A call that was already sent fails like any other whose connection closes.</summary>
    private static async Task EndsAsync(Task call)
    {
        Exception? problem = await Record.ExceptionAsync(call.Soon);
        Assert.True(problem is ObjectDisposedException or EtcdClientException or SessionExpiredException, $"{problem}");
    }

    private sealed class HeldCalls(Task gate) : Interceptor
    {
        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
        {
            return new(SendAsync(), Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });

            async Task<TResponse> SendAsync()
            {
                await gate;
                return await continuation(request, context);
            }
        }
    }
}
