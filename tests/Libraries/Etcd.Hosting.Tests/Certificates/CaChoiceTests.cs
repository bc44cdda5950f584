using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Protocol.Joining;
using Etcd.Server.Boot;
using Etcd.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Hosting.Tests.Certificates;

/// <summary>A restore does not go on silently with CAs that its clients would reject, or that a thief has.</summary>
public sealed class CaChoiceTests
{
    private readonly FakeTimeProvider _clock = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    [Theory]
    [InlineData(-1)]
    [InlineData(200)]
    public void Choose_WithAWrongClock_IsRejected(int years)
    {
        var choice = new CaChoice(_clock) { Spare = ClusterAuthority.Create(_clock) };
        _clock.AdjustTime(_clock.GetUtcNow().AddYears(years));

        Assert.StartsWith("set the clock", Assert.Throws<BootException>(() => choice.Choose(setup: null)).Fix, StringComparison.Ordinal);
    }

    [Fact]
    public void Choose_DuringARotation_SaysHowToCompleteIt()
    {
        var choice = new CaChoice(_clock) { Spare = ClusterAuthority.Create(_clock).Step(_clock) };

        Assert.Contains("Complete their rotation", choice.Choose(new ArchivedSetup()).Origin, StringComparison.Ordinal);
        Assert.Contains("STOLEN", choice.Choose(new ArchivedSetup { List = { "v1/stolen=1" } }).Origin, StringComparison.Ordinal);
    }

    [Fact]
    public void Choose_FromAFolderWithoutCas_NamesTheFiles()
    {
        using var empty = new TempDirectory();
        var choice = new CaChoice(_clock) { CopyFolder = empty.Path };

        Assert.Contains("peer-ca-key.pem", Assert.Throws<BootException>(() => choice.Choose(setup: null)).Fix, StringComparison.Ordinal);
    }
}
