using Etcd.Foundation.Files;
using Etcd.TestKit;

namespace Etcd.Server.Tests;

public sealed class MemberEndTests
{
    private const int NoSpace = 28; // ENOSPC

    private readonly LogLines _lines = new();

    [Fact]
    public void Fail_BecauseOfAHeldFile_LogsTheFix() =>
        Assert.Contains("close the program", LineFor(new FileInUseException(new IOException("held"))), StringComparison.Ordinal);

    [Fact]
    public void Fail_BecauseOfAFullDisk_LogsTheFix() =>
        Assert.Contains("make room", LineFor(new IOException("full", NoSpace)), StringComparison.Ordinal);

    [Fact]
    public void Fail_ForAnotherReason_GuessesNoFix() =>
        Assert.DoesNotContain("cure", LineFor(new IOException("unknown")), StringComparison.Ordinal);

    private string LineFor(IOException cause)
    {
        new MemberEnd(_lines.Log).Fail(new IOException("writing the WAL failed", cause));
        return Assert.Single(_lines.All);
    }
}
