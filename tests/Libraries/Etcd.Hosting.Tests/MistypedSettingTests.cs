using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>Slips in environment and config files that would start a member without its data.</summary>
public sealed class MistypedSettingTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    [Theory]
    [InlineData("ETCD_DATA_DIR", "/x  # on the fast disk", true)]
    [InlineData("ETCD_DATA_DIR", "\"/x\"\t#note", true)]
    [InlineData("ETCD_SNAPSHOT_COUNT", "100 # few", true)]
    [InlineData("ETCD_DATA_DIR", "/x#1", false)]
    public void Variable_WithAComment_IsWarnedOf(string variable, string value, bool isWarned) =>
        Assert.Equal(isWarned, Warnings(Parse(variable, value)).Any(static text => text.Contains("comment", StringComparison.Ordinal)));

    [Theory]
    [OnlyOn(OsKind.Unix, "file names that end with white space")]
    [InlineData(" ")]
    [InlineData("\r")]
    public void DataDirectory_ThatGoMadeWithTheStrayCharacter_IsKept(string stray)
    {
        string clean = _folder.Combine("data");
        Assert.Equal(clean, Parse("ETCD_DATA_DIR", clean + stray).Options.Member.DataDirectory);
        Directory.CreateDirectory(Path.Combine(clean + stray, "member"));
        Assert.Equal(clean + stray, Parse("ETCD_DATA_DIR", clean + stray).Options.Member.DataDirectory);
        Directory.CreateDirectory(Path.Combine(clean, "member"));
        Assert.Equal(clean, Parse("ETCD_DATA_DIR", clean + stray).Options.Member.DataDirectory);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# name: a\n")]
    [InlineData("---\n")]
    [InlineData("{}")]
    public void ConfigFile_WithoutSettings_FoundsNoMember(string content)
    {
        File.WriteAllText(_folder.Combine("etcd.yml"), content);
        ParsedCommandLine parsed = Parse("ETCD_CONFIG_FILE", _folder.Combine("etcd.yml"));
        Assert.Contains("has no settings", parsed.Failure, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("encryption_key: file:k", "", "", "encryption_key is not a setting; write encryption-key")]
    [InlineData("audit_log_path: a.log", "", "", "audit_log_path is not a setting; write audit-log-path")]
    [InlineData("name: a", "ETCD_ARCHIVE_URL", "", "ETCD_ARCHIVE_URL would be ignored because of --config-file; set archive-url in")]
    [InlineData("name: a", "", "--encryption-key=file:k", "--encryption-key would be ignored because of --config-file")]
    [InlineData("", "ETCD_ENCRYPTON_KEY", "", "ETCD_ENCRYPTON_KEY is not a setting; write ETCD_ENCRYPTION_KEY")]
    [InlineData("data_dir: /var/lib/etcd", "", "", "data_dir is not a setting, so the member would begin without data")]
    [InlineData("", "ETCD_DATADIR", "", "ETCD_DATADIR is not a setting, so the member would begin without data")]
    [InlineData("", "ETCD_DATADIR", "--data-dir=given", null)]
    [InlineData("archive-url: file:///a", "ETCD_ARCHIVE_URL", "", null)]
    [InlineData("name: a", "ETCD_DATA_DIR", "--name=b", null)]
    public void Safeguard_ThatWouldBeIgnored_StopsTheStart(string file, string variable, string flag, string? expected)
    {
        File.WriteAllText(_folder.Combine("etcd.yml"), file);
        string[] flags = [file.Length > 0 ? $"--config-file={_folder.Combine("etcd.yml")}" : "--name=a", flag.Length > 0 ? flag : "--name=a"];

        string? failure = CommandLine.Parse(flags, new Dictionary<string, string>(StringComparer.Ordinal) { [variable] = "file:///b" }).Failure;

        if (expected is null)
            Assert.Null(failure);
        else
            Assert.Contains(expected, failure, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("ETCD_CONFIG", "/opt/app/etcd.conf")]
    [InlineData("ETCD_SNAPSHOT", "/backup/last.db")]
    [InlineData("ETCD_DEBUG", "verbose")]
    [InlineData("ETCD_PORT", "tcp://10.0.0.1:2379")]
    [InlineData("ETCD_SERVICE_HOST", "10.0.0.1")]
    [InlineData("ETCD_PORT_2379_TCP_ADDR", "10.0.0.1")]
    public void Variable_OfAnotherProgram_DoesNotStopTheStartOrGetASuggestion(string variable, string value)
    {
        ParsedCommandLine parsed = Parse(variable, value);
        Assert.Null(parsed.Failure);
        string warning = Assert.Single(Warnings(parsed), text => text.Contains(variable, StringComparison.Ordinal));
        Assert.DoesNotContain("did you mean", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--auto-tls --trusted-ca-file=ca.pem", true)]
    [InlineData("--auto-tls --trusted-ca-file=ca.pem --cert-file=a.pem --key-file=a.key", false)]
    [InlineData("--auto-tls", false)]
    public void TrustedCa_ThatGoIgnoresBesideAutoTls_IsWarnedOf(string flags, bool isWarned)
    {
        ParsedCommandLine parsed = CommandLine.Parse(flags.Split(' '), new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Equal(isWarned, Warnings(parsed).Any(static text => text.Contains("clients need a certificate", StringComparison.Ordinal)));
    }

    private static IEnumerable<string> Warnings(ParsedCommandLine parsed) =>
        parsed.Notices.Where(static notice => notice.Level == LogLevel.Warn).Select(static notice => notice.Text);

    private static ParsedCommandLine Parse(string variable, string value) =>
        CommandLine.Parse([], new Dictionary<string, string>(StringComparer.Ordinal) { [variable] = value });
}
