using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server.Tests.Crashes;
using Etcd.TestKit;
using Etcd.TestKit.Disks;

namespace Etcd.Server.Tests.Boot;

/// <summary>What the log says of a start.</summary>
public sealed class StartLogTests
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(30);

    private readonly CrashDisk _disk = new(1);
    private readonly LogLines _lines = new();

    [Fact]
    public async Task FirstStart_GoesWell_CampaignsWhenItMay_AndEveryLineSaysWhereItComesFrom()
    {
        // On a busy machine a short election timer would fire before the first entry is applied.
        await using (Member member = await LoneMember.StartAsync(_disk, _lines.Log, LoneMember.Options with { ElectionTimeout = TimeSpan.FromSeconds(30) }))
            await member.Ready.WaitAsync(s_limit, CancellationToken.None);
        string[] warnings = [.. _lines.Heads.Where(static line => line.Level > LogLevel.Info).Select(static line => line.Message)];
        Assert.DoesNotContain(warnings, static message => message.Contains("cannot campaign", StringComparison.Ordinal));
        Assert.DoesNotContain(_lines.Heads, static line => line.Caller == "etcd");
    }

    /// <summary>The second one looks at nothing before the first has ended: what it would tidy up may be in use.</summary>
    [Fact]
    public async Task SecondStartOnOneDirectory_SaysAtOnceThatItWaits_AndTouchesNothing()
    {
        string inUse = Path.Combine(LoneMember.Options.SnapDirectory, "tmp-of-the-first");
        Member first = await LoneMember.StartAsync(_disk);
        await first.Ready.WaitAsync(s_limit, CancellationToken.None);
        _disk.OpenFile(inUse, FileOpenMode.OpenOrCreate).Dispose();
        Task<Member> second = LoneMember.StartAsync(_disk, _lines.Log);
        Assert.Contains("waiting for another process to release the lock of the data directory", _lines.Heads.Select(static line => line.Message));
        Assert.True(_disk.FileExists(inUse));
        await first.DisposeAsync();
        await using Member started = await second.WaitAsync(s_limit, CancellationToken.None);
        await started.Ready.WaitAsync(s_limit, CancellationToken.None);
        Assert.False(_disk.FileExists(inUse));
    }
}
