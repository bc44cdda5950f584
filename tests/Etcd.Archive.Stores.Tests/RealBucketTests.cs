using Etcd.TestKit;

namespace Etcd.Archive.Stores.Tests;

/// <summary>One server for a class, started by its first test, so that a missing program skips tests.</summary>
public sealed class SharedServer : IAsyncDisposable
{
    private Task<RealS3>? _server;

    public Task<RealS3> GetAsync(Func<Task<RealS3>> start) => _server ??= start();

    public async ValueTask DisposeAsync()
    {
        if (_server is { IsCompletedSuccessfully: true })
            await (await _server).DisposeAsync();
    }
}

public abstract class RealBucketTests(SharedServer shared, Func<Task<RealS3>> start) : StoreContract, IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("AWS_ACCESS_KEY_ID", "InvalidAccessKeyId")]
    [InlineData("AWS_SECRET_ACCESS_KEY", "SignatureDoesNotMatch")]
    public async Task Calls_WrongCredentials_SaySo(string variable, string code)
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync((variable, RealS3.SecretKey + "-wrong")));
        string message = $"rejects the credentials: 403 {code}";
        await Failure.AssertAsync(store.ListAsync("", Token), message, variable);
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), message, variable);
        await Failure.AssertAsync(store.CreateAsync("a", new byte[1], Token), message, variable);
    }

    [Fact]
    public async Task Calls_MissingBucket_SaySo()
    {
        await NewArchiveAsync();
        using IObjectStore store = ObjectStores.Open("s3://missing/etcd");
        const string Message = "has no bucket missing", Fix = "aws s3 mb s3://missing --endpoint-url http://127.0.0.1:";
        await Failure.AssertAsync(store.ListAsync("", Token), Message, Fix);
        await Failure.AssertAsync(store.ReadAsync("a", 1, Token), Message, Fix);
        // Not a creation: SeaweedFS makes the bucket for an administrator. A member lists before it writes.
    }

    [Fact]
    public async Task Create_PrefixWithSpecialCharactersAndNoRegion_Works()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync(("AWS_REGION", null)) + "/zürich 1+1=2&/");
        Assert.True(await store.CreateAsync("a/b", new byte[1], Token));
        Assert.Equal(["b"], await store.ListAsync("a", Token));
    }

    protected override Task<string> NewArchiveAsync() => NewArchiveAsync([]);

    protected async Task<string> NewArchiveAsync(params (string, string?)[] changes)
    {
        AwsEnvironment.Use((await shared.GetAsync(start)).Endpoint, changes);
        return RealS3.Url(Guid.NewGuid().ToString("N"));
    }
}

public sealed class MinioTests(SharedServer shared) : RealBucketTests(shared, static () => RealS3.StartMinioAsync())
{
    [Fact]
    public async Task List_WrongRegion_NamesTheRightOne()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync(("AWS_REGION", "eu-west-1")));
        await Failure.AssertAsync(store.ListAsync("", Token), "is not in the region eu-west-1", "set AWS_REGION=us-east-1");
    }
}

public sealed class SeaweedTests(SharedServer shared) : RealBucketTests(shared, RealS3.StartSeaweedAsync)
{
    /// <summary>It makes each loser wait for about a second.</summary>
    protected override int Races => 1;

    protected override bool KeepsEmptyFoldersAWhile => true;
}
