using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Protocol.Errors;
using Etcd.Server.Tests.Crashes;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests;

public sealed class StopTests
{
    // Another member's question, or a scrape, may come while this one stops.
    [Fact]
    public async Task Database_ReadAfterTheStop_FailsAndDoesNotSpin()
    {
        Member member = await LoneMember.StartAsync(new CrashDisk(1));
        await member.Ready;
        await member.DisposeAsync();
        Func<object>[] reads = [() => member.PeerAnswers.Versions, () => member.Backend.Hash(), member.Backend.OpenSnapshot];
        foreach (Func<object> read in reads)
        {
            EtcdException failure = await Assert.ThrowsAsync<EtcdException>(() => Task.Run(read).WaitAsync(TimeSpan.FromSeconds(30)));
            Assert.Same(EtcdError.Stopped, failure.Error);
        }
    }

    [Fact]
    public async Task Start_AnInvariantFails_IsNotTakenForDamage()
    {
        var disk = new CrashDisk(1);
        await using (Member first = await LoneMember.StartAsync(disk))
            await first.Ready;
        var log = new Logger(new BugWhileLoading(), LogLevel.Info, TimeProvider.System);
        await Assert.ThrowsAsync<InvariantException>(() => LoneMember.StartAsync(disk, log));
    }

    private sealed class BugWhileLoading : ILogSink
    {
        public void Write(LogLevel level, DateTimeOffset time, string caller, string message, ReadOnlySpan<LogField> fields) =>
            Invariant.Holds(!message.StartsWith("No snapshot found", StringComparison.Ordinal), "a bug");
    }
}
