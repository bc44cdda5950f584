namespace Etcd.Archive.Stores.Tests;

/// <summary>Adds to the contract what only buckets can get wrong.</summary>
public abstract class BucketContract : StoreContract
{
    [Fact]
    public async Task Calls_PrefixWithSpecialCharacters_Work()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync() + "/zürich 1+1=2&/");
        Assert.True(await store.CreateAsync("a/b", new byte[1], Token));
        Assert.Equal(["b"], await store.ListAsync("a", Token));
        Assert.NotNull(await store.ReadAsync("a/b", 1, Token));
    }
}
