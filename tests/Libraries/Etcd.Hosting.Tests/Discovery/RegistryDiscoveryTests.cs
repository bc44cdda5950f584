using System.Globalization;
using Etcd.Foundation.Logging;
using Etcd.Hosting.Discovery;
using Etcd.Server.Boot;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests.Discovery;

/// <summary>The rules by which first members find each other, on a registry in memory.</summary>
public sealed class RegistryDiscoveryTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Join_AllMembersAtOnce_GetTheSameCluster()
    {
        var registry = new MemoryRegistry { Size = 3 };
        string[] clusters = await Task.WhenAll(Enumerable.Range(1, 3).Select(i => Join(registry, i)));
        Assert.Single(clusters.Distinct(StringComparer.Ordinal));
        Assert.Equal(["m1=http://h:1", "m2=http://h:2", "m3=http://h:3"], clusters[0].Split(',').Order(StringComparer.Ordinal));
    }

    /// <summary>More come than there is room for, all before anybody could see that it is full.</summary>
    [Fact]
    public async Task Join_TooManyAtOnce_TheLastOnesAreTold()
    {
        var registry = new MemoryRegistry { Size = 2 };
        Task<string>[] joins = [.. Enumerable.Range(1, 5).Select(i => Join(registry, i))];
        await Task.WhenAll(joins).ContinueWith(static _ => { }, Cancellation, TaskContinuationOptions.None, TaskScheduler.Default);
        Assert.Equal(2, joins.Count(static join => join.IsCompletedSuccessfully));
        Assert.All(joins.Where(static join => join.IsFaulted), static join => Assert.IsType<ClusterFullException>(join.Exception!.InnerException));
    }

    [Fact]
    public async Task Join_EnteredInAnEarlierLife_IsRefused()
    {
        var registry = new MemoryRegistry { Size = 2 };
        await registry.TryEnterAsync("1", "m1=http://h:1", Cancellation);
        await AssertRefusedAsync(() => Join(registry, 1), "failed to join discovery cluster (discovery: found duplicate id)");
    }

    /// <summary>A member that lost its log must not come back as a new one, also if the registry is down at first.</summary>
    [Fact]
    public async Task Join_EnteredInAnEarlierLifeAndServiceDown_IsRefused()
    {
        var registry = new MemoryRegistry { Size = 2 };
        await registry.TryEnterAsync("1", "m1=http://h:1", Cancellation);
        registry.Outages = 1;
        await AssertRefusedAsync(() => Join(registry, 1), "failed to join discovery cluster (discovery: found duplicate id)");
    }

    /// <summary>The entry was made and the answer got lost: the second try finds an entry, and it is our own.</summary>
    [Fact]
    public async Task Join_AnswerToTheEntryIsLost_GoesOn()
    {
        var registry = new MemoryRegistry { Size = 1, LostAnswers = 1 };
        Assert.Equal("m1=http://h:1", await Join(registry, 1));
    }

    [Fact]
    public async Task Join_TwoMembersOfOneName_AreBothTold()
    {
        var registry = new MemoryRegistry { Size = 2 };
        await registry.TryEnterAsync("9", "m1=http://other:1", Cancellation);
        await AssertRefusedAsync(() => Join(registry, 1), "failed to join discovery cluster (discovery: found duplicate name)");
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("m9=nonsense")]
    [InlineData("=http://h:9")]
    public async Task Join_EntryThatIsNoMember_IsRefused(string entry)
    {
        var registry = new MemoryRegistry { Size = 2 };
        await registry.TryEnterAsync("9", entry, Cancellation);
        await AssertRefusedAsync(() => Join(registry, 1), "failed to join discovery cluster (discovery: invalid URL)");
    }

    [Fact]
    public async Task ReadCluster_OfAFullOne_HasItsFirstMembers()
    {
        var registry = new MemoryRegistry { Size = 2 };
        for (int i = 1; i <= 3; i++)
            await registry.TryEnterAsync(i.ToString(CultureInfo.InvariantCulture), $"m{i}=http://h:{i}", Cancellation);
        Assert.Equal("m1=http://h:1,m2=http://h:2", await New(registry).ReadClusterAsync(Cancellation));
    }

    private static async Task AssertRefusedAsync(Func<Task> join, string text)
    {
        BootException refused = await Assert.ThrowsAsync<BootException>(join);
        Assert.Equal(text, refused.Message);
        Assert.Contains("new token", refused.Fix, StringComparison.Ordinal);
    }

    private static Task<string> Join(MemoryRegistry registry, int number) => New(registry).JoinAsync((ulong)number, $"m{number}=http://h:{number}", Cancellation);

    private static RegistryDiscovery New(MemoryRegistry registry) => new(registry, new SkippingClock(), Logger.None);

    private sealed class MemoryRegistry : IRegistry
    {
        private readonly List<RegistryEntry> _entries = [];
        private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public required int Size { get; init; }

        public int LostAnswers { get; set; }

        /// <summary>Tries to enter that fail and leave nothing.</summary>
        public int Outages { get; set; }

        public string Name => "memory";

        public Task<RegistryView> ReadAsync(CancellationToken cancellationToken)
        {
            lock (_entries)
                return Task.FromResult(new RegistryView(Size, [.. _entries], _entries.Count));
        }

        public Task<bool> TryEnterAsync(string memberId, string member, CancellationToken cancellationToken)
        {
            lock (_entries)
            {
                if (Outages-- > 0)
                    throw new RegistryUnreachableException("down");
                if (_entries.Any(entry => entry.MemberId == memberId))
                    return Task.FromResult(false);
                _entries.Add(new RegistryEntry(memberId, member));
                _changed.SetResult();
                _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                return LostAnswers-- > 0 ? throw new RegistryUnreachableException("lost") : Task.FromResult(true);
            }
        }

        public Task WaitForChangeAsync(RegistryView view, CancellationToken cancellationToken)
        {
            lock (_entries)
                return _entries.Count > view.Index ? Task.CompletedTask : _changed.Task.WaitAsync(cancellationToken);
        }

        public void Dispose()
        {
        }
    }
}
