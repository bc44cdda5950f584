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
        Assert.Equal(archiveHasPlainData ? 3 : 0, report.Outcome.Code);
    }

    [Theory]
    [InlineData("k", "r", 0)]
    [InlineData("other", "r", 3)]
    [InlineData("k", "", 3)]
    public void Members_ThatAreDoneWithDifferentKeys_AreIncomplete(string key, string recoveryKey, int exitCode)
    {
        static MemberEncryption With(string key, string recoveryKey) =>
            new(1, "a", "http://a:2379", new() { Location = "file:key", KeyName = key, RecoveryKeyName = recoveryKey }, Failure: null);

        Assert.Equal(exitCode, new EncryptionReport([With("k", "r"), With(key, recoveryKey)]).Outcome.Code);
    }

    [Fact]
    public void ArchiveIsUnread_WithAllFilesDone_IsIncomplete()
    {
        var status = new EncryptionStatusResponse { Location = "file:key", ArchiveIsUnread = true };

        Assert.Equal(3, new EncryptionReport([new MemberEncryption(1, "a", "http://a:2379", status, Failure: null)]).Outcome.Code);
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
