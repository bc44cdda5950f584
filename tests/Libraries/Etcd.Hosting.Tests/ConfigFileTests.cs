using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

public sealed class ConfigFileTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Every shape that etcd's own sample file and its users write.</summary>
    [Fact]
    [OnlyOn(OsKind.Linux, "--socket-reuse-port")]
    public void Parse_File_SetsWhatItsKeysSay()
    {
        ServerOptions options = Parse("""
            # a comment
            name: 'm1'
            data-dir:
            wal-dir: ''
            snapshot-count: 100
            heartbeat-interval: 100
            listen-client-urls: https://127.0.0.1:2379,http://127.0.0.1:2378
            advertise-client-urls: https://127.0.0.1:2379
            watch-progress-notify-interval: 5000000000
            corrupt-check-time: 1h
            log-outputs: [stderr]
            cipher-suites: [
              TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
              TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
            ]
            socket-options: {reuse-port: true}
            client-transport-security:
              cert-file: c.pem
              client-cert-auth: true
              trusted-ca-file: ca.pem
              allowed-cn: [a, b]
            peer-transport-security:
              key-file: k.pem
              auto-tls: true
              allowed-hostname: [x]
              skip-client-san-verification: true
            feature-gates: CompactHashCheck=false
            """).Options;
        Assert.Equal(("m1", "m1.etcd", 100ul), (options.Member.Name, options.Member.DataDirectory, options.Member.SnapshotCount));
        Assert.Equal(2, options.ListenClientUrls.Count);
        Assert.Equal((TimeSpan.FromSeconds(5), TimeSpan.FromHours(1)),
            (options.Api.WatchProgressInterval, options.Member.CorruptCheckInterval));
        Assert.Equal(["stderr"], options.LogOutputs);
        Assert.Equal(2, options.CipherSuites.Count);
        Assert.True(options.SocketReusePort);
        Assert.Equal(("c.pem", true, "ca.pem"),
            (options.ClientTls.Settings.CertFile, options.ClientTls.Settings.ClientCertAuth, options.ClientTls.Settings.TrustedCaFile));
        Assert.Equal(["a", "b"], options.ClientTls.Settings.AllowedCommonNames);
        Assert.True(options.PeerTls is
        {
            Settings.KeyFile: "k.pem", AutoTls: true, Settings.SkipsClientSanVerification: true,
            Settings.ClientCertAuth: false
        });
        Assert.Equal(["x"], options.PeerTls.Settings.AllowedHostnames);
        Assert.False(options.CompactHashCheck);
        Assert.Equal("m1=http://localhost:2380", options.Member.InitialCluster);
    }

    [Fact]
    public void Parse_File_ReplacesFlagsAndVariablesAndSaysWhich()
    {
        string path = Write("name: file\n");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCD_SNAPSHOT_COUNT"] = "7", ["PATH"] = "x" };
        ParsedCommandLine parsed = CommandLine.Parse(["--config-file", path, "--name=flag", "--data-dir=d"], environment);
        Assert.Null(parsed.Failure);
        Assert.Equal(("file", "file.etcd", 10_000ul),
            (parsed.Options.Member.Name, parsed.Options.Member.DataDirectory, parsed.Options.Member.SnapshotCount));
        Assert.Contains(Notice.Warn("ignored because of --config-file: --data-dir, --name, ETCD_SNAPSHOT_COUNT"), parsed.Notices);
        environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCD_CONFIG_FILE"] = path };
        Assert.Equal("file", CommandLine.Parse([], environment).Options.Member.Name);
    }

    /// <summary>File, line, key, and what to do.</summary>
    [Theory]
    [InlineData("name: a\nsnapshot-count: many\n", "line 2: snapshot-count: invalid value \"many\": parse error; write a whole number")]
    [InlineData("name: a\n\nclient-transport-security:\n  client-cert-auth: maybe\n", "line 4: client-transport-security.client-cert-auth: invalid value \"maybe\": parse error; write true or false")]
    [InlineData("listen-client-urls: foo:1\n", "line 1: listen-client-urls: invalid value \"foo:1\": URL scheme must be http, https, unix, or unixs: foo:1; write URLs such as")]
    [InlineData("name: a\n  bad: [\n", "line 2: ")]
    [InlineData("ETCD_NAME=a\nETCD_DATA_DIR=\"/var/lib/etcd\"\n", "line 1: this is an environment file, not YAML; name it in EnvironmentFile=")]
    [InlineData("pre-vote: {a: b}\n", "line 1: pre-vote has one value and not settings of its own")]
    [InlineData("peer-transport-security:\n  cert-file: {a: b}\n", "line 2: peer-transport-security.cert-file has one value and not settings of its own")]
    [InlineData("name: a\n\tsnapshot-count: 5\n", "line 2 is indented with a tab, which YAML does not allow; use spaces")]
    [InlineData("name:\u00a0a\nsnapshot-count: 5\n", "line 1 has a no-break space (U+00A0)")]
    [InlineData("name:\u00a0a\n", "line 1 has a no-break space (U+00A0)")]
    [InlineData("```yaml\nname: a\n```\n", "line 1 is the fence of a Markdown code block; remove it")]
    [InlineData("- name\n", "line 1: expected settings as 'key: value' lines")]
    [InlineData("initial-cluster-state: old\n", "line 1: initial-cluster-state: invalid value \"old\": invalid value (one of: new, existing)")]
    public void Parse_BadFile_IsRefusedWithPlaceAndFix(string text, string refusal)
    {
        ParsedCommandLine parsed = Parse(text);
        Assert.Contains($"error verifying flags, {_folder.Combine("etcd.yaml")} {refusal}", parsed.Failure, StringComparison.Ordinal);
        Assert.Equal(1, parsed.ExitCode);
    }

    [Theory]
    [InlineData(@"C:\data")]
    [InlineData(@"C:\Users\me\data")]
    [InlineData(@"C:\x\data")]
    public void Parse_WindowsPathInDoubleQuotes_AsksForSingleQuotes(string path)
    {
        Assert.Contains("such as a path of Windows, in single quotes", Parse($"data-dir: \"{path}\"\n").Failure, StringComparison.Ordinal);
        Assert.Equal(path, Parse($"data-dir: '{path}'\n").Options.Member.DataDirectory);
    }

    [Fact]
    public void Parse_MissingFile_IsRefusedInEtcdsWords()
    {
        ParsedCommandLine parsed = CommandLine.Parse(["--config-file=/no/such/file"], new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Equal("error verifying flags, open /no/such/file: no such file or directory. See 'etcd --help'.", parsed.Failure);
    }

    /// <summary>Go's etcd passes over both without a word, and serves without the TLS that the file asks for.</summary>
    [Fact]
    public void Parse_UnknownAndMisplacedKeys_AreNamed()
    {
        ParsedCommandLine parsed = Parse("snapshot-cuont: 5\nclient-cert-auth: true\npeer-key-file: k\nclient-transport-security: {cert: x}\n");
        Assert.Null(parsed.Failure);
        Assert.True(parsed.Options.ClientTls.Settings.ClientCertAuth);
        Assert.Equal("k", parsed.Options.PeerTls.Settings.KeyFile);
        string[] warnings = [.. parsed.Notices.Where(static notice => notice.Level == LogLevel.Warn).Select(static notice => notice.Text)];
        Assert.Contains(warnings, static text => text.EndsWith("snapshot-cuont is not a setting and was ignored (did you mean snapshot-count?)", StringComparison.Ordinal));
        Assert.Contains(warnings, static text => text.Contains("line 2: client-cert-auth was used, but other releases of etcd look for it in client-transport-security", StringComparison.Ordinal));
        Assert.Contains(warnings, static text => text.Contains("line 3: peer-key-file was used, but other releases of etcd look for it in peer-transport-security", StringComparison.Ordinal));
        Assert.Contains(warnings, static text => text.Contains("client-transport-security.cert is not a setting", StringComparison.Ordinal));
    }

    /// <summary>As Go's etcd 3.5 reads them: YAML 1.1 words and numbers, keys in any letter case.</summary>
    [Fact]
    public void Parse_WordsOfYaml_MeanWhatTheyMeanToGo()
    {
        ParsedCommandLine parsed = Parse("""
            Name: m
            data-dir: '010'
            pre-vote: No
            STRICT-RECONFIG-CHECK: off
            snapshot-count: 0x10
            max-wals: 5e1
            max-snapshots: !!int "7"
            max-txn-ops: 1_000
            Client-Transport-Security: &tls
              cert-file: c.pem
              Client-Cert-Auth: yes
            peer-transport-security:
              <<: *tls
              peer-key-file: k.pem
              auto-tls: on
            """);
        Assert.Null(parsed.Failure);
        ServerOptions options = parsed.Options;
        Assert.Equal(("m", "010", false, false),
            (options.Member.Name, options.Member.DataDirectory, options.Member.PreVote, options.Member.StrictReconfigCheck));
        Assert.Equal((16ul, 1000, 50, 7),
            (options.Member.SnapshotCount, options.Api.MaxTxnOps, options.Member.MaxWalFiles, options.Member.MaxSnapshotFiles));
        Assert.True(options.ClientTls is { Settings.CertFile: "c.pem", Settings.ClientCertAuth: true });
        Assert.True(
            options.PeerTls is { Settings.CertFile: "c.pem", Settings.KeyFile: "k.pem", Settings.ClientCertAuth: true, AutoTls: true });
        string[] warnings = [.. parsed.Notices.Where(static notice => notice.Level == LogLevel.Warn).Select(static notice => notice.Text)];
        Assert.Contains(warnings, static text => text.Contains("peer-transport-security.peer-key-file was used, but other releases of etcd look for it in peer-transport-security, as key-file", StringComparison.Ordinal));
    }

    /// <summary>Go's etcd refuses a text that looks like a number or a truth value; what is meant is plain.</summary>
    [Theory]
    [InlineData("010")]
    [InlineData("no")]
    [InlineData("1e3")]
    [InlineData("!!str 7", "7")]
    public void Parse_TextThatLooksLikeSomethingElse_IsTheText(string written, string? meant = null)
    {
        Assert.Equal(meant ?? written, Parse($"name: {written}\n").Options.Member.Name);
        Assert.Equal("on", Parse("proxy: on\n").Options.Proxy.Mode);
    }

    /// <summary>The last of equal keys counts, and small letters before others, as for Go's etcd.</summary>
    [Theory]
    [InlineData("name: a\nsnapshot-count: 5\nname: b\n", "line 3: name is set again; the last value counts")]
    [InlineData("name: b\nName: a\n", "line 1: name is set again; this value counts")]
    public void Parse_RepeatedKey_CountsOnceWithAWarning(string text, string warning)
    {
        ParsedCommandLine parsed = Parse(text);
        Assert.Equal("b", parsed.Options.Member.Name);
        Assert.Contains(parsed.Notices, notice => notice.Text.EndsWith(warning, StringComparison.Ordinal));
    }

    /// <summary>Other members compare the texts of URLs.</summary>
    [Fact]
    public void Parse_Urls_AreInGosOrderAndForm()
    {
        ServerOptions options = Parse("advertise-client-urls: 'HTTP://b:2379,http://a:2379/'\n").Options;
        Assert.Equal(["http://a:2379", "http://b:2379"], options.Member.ClientUrls);
    }

    /// <summary>A folder named by a guess would hold an empty member beside the real one.</summary>
    [Fact]
    public void Parse_OtherEncoding_IsRefusedWithItsLine()
    {
        string path = _folder.Combine("etcd.yaml");
        File.WriteAllBytes(path, [.. "name: a\ndata-dir: caf"u8, 0xe9, (byte)'\n']);
        ParsedCommandLine parsed = CommandLine.Parse(["--config-file", path], new Dictionary<string, string>(StringComparer.Ordinal));
        Assert.Equal($"error verifying flags, {path}: line 2 has bytes that are not UTF-8 text: save the file as UTF-8. See 'etcd --help'.", parsed.Failure);
    }

    [Fact]
    public void Parse_GosTlsStructs_RestrictCallers()
    {
        ParsedCommandLine parsed = Parse("ClientTLSInfo: {CRLFile: c.crl}\npeertlsinfo:\n  crlfile: p.crl\n  AllowedCNs: [a, b]\n");
        Assert.DoesNotContain(parsed.Notices, static notice => notice.Level == LogLevel.Warn);
        Assert.Equal(("c.crl", "p.crl"), (parsed.Options.ClientTls.Settings.CrlFile, parsed.Options.PeerTls.Settings.CrlFile));
        Assert.Contains("peer-cert-allowed-cn", parsed.Options.Explicit);
    }

    private ParsedCommandLine Parse(string text) =>
        CommandLine.Parse(["--config-file", Write(text)], new Dictionary<string, string>(StringComparer.Ordinal));

    private string Write(string text)
    {
        string path = _folder.Combine("etcd.yaml");
        File.WriteAllText(path, text);
        return path;
    }
}
