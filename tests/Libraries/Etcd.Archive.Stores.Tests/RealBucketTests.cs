using Etcd.TestKit;

namespace Etcd.Archive.Stores.Tests;

/// <summary>One server for a class, started by its first test, so that a missing program skips tests.</summary>
public sealed class SharedServer<T> : IAsyncDisposable
    where T : IAsyncDisposable
{
    private Task<T>? _server;

    public Task<T> GetAsync(Func<Task<T>> start) => _server ??= start();

    public async ValueTask DisposeAsync()
    {
        if (_server is { IsCompletedSuccessfully: true })
            await (await _server).DisposeAsync();
    }
}

public abstract class RealBucketTests(SharedServer<RealS3> shared, Func<Task<RealS3>> start)
    : BucketContract, IClassFixture<SharedServer<RealS3>>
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
    public async Task Create_NoRegion_Works()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync(("AWS_REGION", null)));
        Assert.True(await store.CreateAsync("a/b", new byte[1], Token));
    }

    protected override Task<string> NewArchiveAsync() => NewArchiveAsync([]);

    protected async Task<string> NewArchiveAsync(params (string, string?)[] changes)
    {
        AwsEnvironment.Use((await shared.GetAsync(start)).Endpoint, changes);
        return RealS3.Url(Guid.NewGuid().ToString("N"));
    }
}

[SystemTest]
public sealed class MinioTests(SharedServer<RealS3> shared) : RealBucketTests(shared, static () => RealS3.StartMinioAsync())
{
    [Fact]
    public async Task List_WrongRegion_NamesTheRightOne()
    {
        using IObjectStore store = ObjectStores.Open(await NewArchiveAsync(("AWS_REGION", "eu-west-1")));
        await Failure.AssertAsync(store.ListAsync("", Token), "is not in the region eu-west-1", "set AWS_REGION=us-east-1");
    }
}

[SystemTest]
public sealed class SeaweedTests(SharedServer<RealS3> shared) : RealBucketTests(shared, RealS3.StartSeaweedAsync)
{
    /// <summary>It makes each loser wait for about a second.</summary>
    protected override int Races => 1;

    protected override bool KeepsEmptyFoldersAWhile => true;
}
