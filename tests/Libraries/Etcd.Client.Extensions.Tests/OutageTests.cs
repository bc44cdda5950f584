using Etcd.Testing;
using Medallion.Threading;

namespace Etcd.Client.Extensions.Tests;

public sealed class OutageTests
{
    [Fact]
    public async Task Calls_WithATokenThatIsNeverCancelled_Fail()
    {
        await using EtcdTestServer own = await EtcdTestServer.StartAsync(TestContext.Current.CancellationToken);
        using EtcdClient client = own.CreateClient();
        await own.StopMemberAsync(0);
        using var request = new CancellationTokenSource();
        var cache = new EtcdCache(client, "c/", TimeProvider.System);

        Task[] calls =
        [
            cache.GetAsync("k", request.Token), cache.SetAsync("k", [], new(), request.Token), cache.RemoveAsync("k", request.Token),
            new EtcdLockProvider(client).TryAcquireLockAsync("l", TimeSpan.Zero, request.Token).AsTask(),
        ];

        TimeSpan patience = TimeSpan.FromSeconds(60);
        foreach (Task call in calls)
            await Assert.ThrowsAsync<EtcdClientException>(() => call.WaitAsync(patience, TestContext.Current.CancellationToken));
    }
}
