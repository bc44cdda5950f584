namespace Etcd.Archive.Stores.Tests;

/// <summary>What <see cref="IObjectStore"/> promises, for every kind of store.</summary>
public abstract class StoreContract
{
    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected virtual int Races => 20;

    protected virtual bool KeepsEmptyFoldersAWhile => false;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(8 << 20)]
    public async Task Create_PartOfABuffer_IsReadBack(int length)
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        byte[] buffer = new byte[length + 20];
        new Random(length).NextBytes(buffer);
        Assert.True(await store.CreateAsync("a/b/c", buffer.AsMemory(10, length), Token));
        byte[]? read = await store.ReadAsync("a/b/c", Array.MaxLength, Token);
        Assert.NotNull(read);
        Assert.True(buffer.AsSpan(10, length).SequenceEqual(read));
        Assert.Equal(read.Take(5), await store.ReadAsync("a/b/c", 5, Token));
    }

    [Fact]
    public async Task Create_ManyStoresAtOnce_OneWinsAndItsContentStays()
    {
        string url = await NewArchiveAsync();
        IObjectStore[] stores = [.. Enumerable.Range(0, 3).Select(_ => ObjectStores.Open(url))];
        for (int race = 0; race < Races; race++)
        {
            string name = $"log/{race}/segment";
            bool[] won = await Task.WhenAll(stores.Select((store, i) => store.CreateAsync(name, new[] { (byte)i }, Token)));
            Assert.Single(won, true);
            Assert.False(await stores[0].CreateAsync(name, "late"u8.ToArray(), Token));
            Assert.Equal(Array.IndexOf(won, true), Assert.Single(await stores[0].ReadAsync(name, 10, Token) ?? []));
        }
        Array.ForEach(stores, static store => store.Dispose());
    }

    [Fact]
    public async Task NewArchive_Always_HasNothing()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        Assert.Empty(await store.ListAsync("", Token));
        Assert.Empty(await store.ListAsync("a/b", Token));
        Assert.Null(await store.ReadAsync("a/b", 10, Token));
        await store.DeleteAsync(["a/b"], Token);
    }

    [Fact]
    public async Task List_ObjectsAndFolders_AreInOrdinalOrder()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        foreach (string name in new[] { "t/a/1", "t/a-1", "t/B", "t/a/2/x", "t/a0", "t-2/z" })
            await store.CreateAsync(name, new byte[1], Token);
        Assert.Equal(["t", "t-2"], await store.ListAsync("", Token));
        Assert.Equal(["B", "a", "a-1", "a0"], await store.ListAsync("t", Token));
        Assert.Equal(["1", "2"], await store.ListAsync("t/a", Token));
    }

    [Fact]
    public async Task Delete_LastObjectOfAFolder_RemovesTheFolderAndFreesTheName()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        foreach (string name in new[] { "t/log/0/1", "t/log/0/2", "t/log/1/3" })
            await store.CreateAsync(name, new byte[1], Token);
        await store.DeleteAsync(["t/log/0/1", "t/log/0/missing", "t/log/0/2"], Token);
        Assert.Null(await store.ReadAsync("t/log/0/1", 1, Token));
        Assert.Empty(await store.ListAsync("t/log/0", Token));
        if (!KeepsEmptyFoldersAWhile)
            Assert.Equal(["1"], await store.ListAsync("t/log", Token));
        Assert.True(await store.CreateAsync("t/log/0/1", new byte[1], Token));
    }

    [Fact]
    public async Task Calls_CancelledToken_EndByIt()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        var cancelled = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.CreateAsync("a", new byte[1], cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.ReadAsync("a", 1, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.ListAsync("", cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => store.DeleteAsync(["a"], cancelled));
    }

    [Fact]
    public async Task Calls_CallersContextNeverRuns_Complete()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        SynchronizationContext? own = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new DeadContext());
        Task[] calls =
        [
            store.CreateAsync("a", new byte[1], Token), store.ReadAsync("b", 1, Token),
            store.ListAsync("", Token), store.DeleteAsync(["c"], Token),
        ];
        SynchronizationContext.SetSynchronizationContext(own);
        await Task.WhenAll(calls).WaitAsync(TimeSpan.FromMinutes(1), Token);
    }

    [Fact]
    public async Task Read_NameLeavesTheArchive_IsRejected()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync());
        await Failure.AssertAsync(store.ReadAsync("parts/../../x", 1, Token), "is not the name of an object", "verify");
    }

    /// <returns>The URL of an empty archive.</returns>
    protected abstract Task<string> NewArchiveAsync();

    private sealed class DeadContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }
}
