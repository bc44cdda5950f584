using Etcd.Foundation.Logging;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;

namespace Etcd.Server.Tests.Boot;

public sealed class MemberRunnerTests : IManagedStart
{
    private readonly SetClock _clock = new();
    private readonly List<ulong> _runs = [];
    private ulong _id = 1;

    [Theory]
    [InlineData(1, 6)]
    [InlineData(13, 20)]
    public async Task Damage_IsFollowedByANewStart_AtMostFiveTimesInAnHour(int minutesApart, int runs)
    {
        Exception? end = await RunAsync(managed: null, () =>
        {
            _clock.Seconds += 60 * minutesApart;
            return _runs.Count < 20 ? new DamageException("bad page") : null;
        });
        Assert.Equal((runs, runs < 20), (_runs.Count, end is DamageException));
    }

    [Fact]
    public async Task Damage_DuringAStop_IsTheEnd()
    {
        Assert.IsType<DamageException>(await RunAsync(managed: null, static () => new DamageException("bad page"), isStopping: true));
        Assert.Single(_runs);
    }

    [Fact]
    public async Task LostLog_OfAnUnmanagedMember_IsTheEnd()
    {
        Assert.IsType<LostLogException>(await RunAsync(managed: null, static () => new LostLogException("lost", "")));
        Assert.Single(_runs);
    }

    [Fact]
    public async Task LostLog_OfAManagedMember_GivesItOneNewId()
    {
        Assert.IsType<LostLogException>(await RunAsync(this, static () => new LostLogException("lost", "")));
        Assert.Equal([1UL, 2UL], _runs);
    }

    [Fact]
    public async Task LostLog_OfAManagedMemberThatIsStopping_IsNoFailure() =>
        Assert.IsType<OperationCanceledException>(await RunAsync(this, static () => new LostLogException("lost", ""), isStopping: true));

    [Fact]
    public async Task Damage_AfterARejoin_KeepsTheNewId()
    {
        Queue<Exception?> ends = new([new LostLogException("lost", ""), new DamageException("bad page"), null]);
        Assert.Null(await RunAsync(this, ends.Dequeue));
        Assert.Equal([1UL, 2UL, 2UL], _runs);
    }

    Task<MemberOptions> IManagedStart.PrepareAsync(LostLogException? loss, CancellationToken cancellationToken) =>
        Task.FromResult(new MemberOptions { AssignedId = loss is null ? _id : ++_id });

    private ValueTask<Exception?> RunAsync(IManagedStart? managed, Func<Exception?> end, bool isStopping = false) => Record.ExceptionAsync(
        () => new MemberRunner(managed, _clock, Logger.None).RunAsync(
            new MemberOptions(),
            options =>
            {
                _runs.Add(options.AssignedId);
                return end() is { } cause ? Task.FromException(cause) : Task.CompletedTask;
            },
            new CancellationToken(isStopping)));

    private sealed class SetClock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
