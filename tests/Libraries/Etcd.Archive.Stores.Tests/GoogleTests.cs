using Etcd.TestKit.Fakes;

namespace Etcd.Archive.Stores.Tests;

/// <summary>The contract on a mock of Google Cloud Storage, with the identity of a machine or a pod.</summary>
[SystemTest]
public sealed class GoogleTests : BucketContract, IDisposable
{
    private readonly GoogleMock _google = new();

    public void Dispose() => _google.Dispose();

    [Fact]
    public async Task Calls_MissingBucket_SaySo()
    {
        await NewArchiveAsync();
        using IObjectStore store = ObjectStores.Open("gs://missing/etcd");
        const string Message = "has no bucket missing", Fix = "gcloud storage buckets create gs://missing";
        await Failure.AssertAsync(store.ListAsync("", Token), Message, Fix);
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), Message, Fix);
        await Failure.AssertAsync(store.DeleteAsync(["a"], Token), Message, Fix);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), Message, Fix);
    }

    [Fact]
    public async Task Read_MissingObjects_CostsOneRequestEachAndOneToken()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => store.ReadAsync("a", 1, Token)));
        Assert.Equal(6, _google.Server.Requests.Count);
    }

    protected override Task<string> NewArchiveAsync()
    {
        CloudEnvironment.Use(_google.Server.Endpoint, _google.Server.Endpoint);
        return Task.FromResult("gs://archive");
    }
}
