using Etcd.Protocol.Encrypting;
using Etcdctl.Commands.Encryption;

namespace Etcdctl.Tests.Commands;

public sealed class EncryptionReportTests
{
    [Theory]
    [InlineData(false, "a: done")]
    [InlineData(true, "a: done, except for the archive")]
    public void ToText_AllFilesAreEncrypted_NamesAnArchiveWithPlainData(bool archiveHasPlainData, string expected)
    {
        var status = new EncryptionStatusResponse { Location = "file:key", ArchiveHasPlainData = archiveHasPlainData };
        var report = new EncryptionReport([new MemberEncryption(1, "a", "http://a:2379", status, Failure: null)]);
        Assert.Equal(expected, report.ToText(DateTimeOffset.UnixEpoch).Split('\n')[0]);
    }

    [Fact]
    public void ArchiveIsUnread_AlsoWhileFilesAreRewritten_IsAWarningInTextAndJson()
    {
        var status = new EncryptionStatusResponse { Location = "file:key", ArchiveIsUnread = true, PlainFiles = { "db" } };
        var report = new EncryptionReport([new MemberEncryption(1, "a", "http://a:2379", status, Failure: null)]);

        Assert.All(
            [report.ToText(DateTimeOffset.UnixEpoch), report.ToJson()],
            static output => Assert.Contains("not checked yet: whether the archive", output, StringComparison.Ordinal));
    }
}
