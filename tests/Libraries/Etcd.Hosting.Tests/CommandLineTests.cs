using Etcd.Foundation.Logging;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Tests;

public sealed class CommandLineTests
{
    [Fact]
    public void Parse_Nothing_GivesEtcdsDefaults()
    {
        ParsedCommandLine parsed = Parse();
        Assert.Null(parsed.Failure);
        Assert.Equal("default.etcd", parsed.Options.Member.DataDirectory);
        Assert.Equal("default=http://localhost:2380", parsed.Options.Member.InitialCluster);
        Assert.Equal([new Uri("http://localhost:2379")], parsed.Options.ListenClientUrls);
    }

    /// <summary>The help shows a default as text, the options hold it as a value: setting the text must change nothing.</summary>
    [Fact]
    public void Flags_DefaultTexts_AreTheDefaultValues() => Assert.All(
        FlagTable.AllWithOldNames.Where(static f => f.Name is not ("data-dir" or "initial-cluster")), static flag =>
        {
            ServerOptions expected = new(), options = new();
            // For these flags, giving the default differs from giving nothing.
            if (flag.Name == "backend-batch-interval")
                expected.Member.Backend.BatchInterval = options.Member.Backend.BatchInterval;
            if (flag.Name == "max-request-bytes")
                expected.Proxy.Options.MaxRequestBytes = options.MaxRequestBytes;
            if (flag.Name == "seal-keys")
                expected.SealsKeys = false;
            Assert.Null(flag.Set(options, flag.Default));
            Assert.Equivalent(expected, options);
        });

    [Theory]
    [InlineData("-name", "x")]
    [InlineData("--name", "x")]
    [InlineData("-name=x")]
    [InlineData("--name=x")]
    [InlineData("--name", "y", "--name", "x")]
    public void Parse_GoFlagForms_MeanTheSame(params string[] arguments) => Assert.Equal("x", Parse(arguments).Options.Member.Name);

    [Theory]
    [InlineData("--pre-vote", true)]
    [InlineData("--pre-vote=false", false)]
    [InlineData("--pre-vote=0", false)]
    [InlineData("-pre-vote=T", true)]
    public void Parse_Bool_StandsAloneOrHasAValue(string argument, bool value) =>
        Assert.Equal(value, Parse(argument).Options.Member.PreVote);

    /// <summary>A bool takes no separate value: what follows is an argument of its own, which etcd refuses.</summary>
    [Fact]
    public void Parse_BoolWithSeparateValue_IsRefused()
    {
        ParsedCommandLine parsed = Parse("--pre-vote", "false");
        Assert.Equal("error verifying flags, 'false' is not a valid flag. See 'etcd --help'.", parsed.Failure);
        Assert.Equal(1, parsed.ExitCode);
    }

    [Theory]
    [InlineData("flag provided but not defined: -data-dri (did you mean --data-dir?)", "--data-dri", "x")]
    [InlineData("flag provided but not defined: -nothing-like-it", "--nothing-like-it=1")]
    [InlineData("flag needs an argument: -name", "--name")]
    [InlineData("invalid value \"x\" for flag -max-txn-ops: parse error", "--max-txn-ops", "x")]
    [InlineData("invalid value \"-1\" for flag -snapshot-count: parse error", "--snapshot-count", "-1")]
    [InlineData("invalid boolean value \"x\" for -pre-vote: parse error", "--pre-vote=x")]
    [InlineData("invalid value \"1 day\" for flag -backend-batch-interval: parse error", "--backend-batch-interval", "1 day")]
    public void Parse_WhatGoRefuses_ExitsWith2(string text, params string[] arguments)
    {
        ParsedCommandLine parsed = Parse(arguments);
        Assert.Equal(text, parsed.Failure);
        Assert.Equal(2, parsed.ExitCode);
    }

    [Theory]
    [InlineData("--advertise-client-urls is required when --listen-client-urls is set explicitly", "--listen-client-urls", "http://127.0.0.1:1")]
    [InlineData("should be at least as 5 times as --heartbeat-interval", "--election-timeout", "400")]
    [InlineData("is too long, and should be set less than 50000ms", "--election-timeout", "50001")]
    [InlineData("--heartbeat-interval must be >0", "--heartbeat-interval", "0")]
    [InlineData("at least 10 election timeouts (10s)", "--auto-remove-dead-members-after", "9s")]
    [InlineData("expected IP in URL for binding", "--listen-peer-urls", "http://example.org:2380")]
    [InlineData("error parsing CompactionRetention", "--auto-compaction-retention", "often")]
    public void Parse_WhatEtcdRefuses_ExitsWith1(string text, params string[] arguments)
    {
        ParsedCommandLine parsed = Parse(arguments);
        Assert.Contains(text, parsed.Failure, StringComparison.Ordinal);
        Assert.Equal(1, parsed.ExitCode);
    }

    [Fact]
    public void Parse_Environment_SetsWhatNoFlagSets()
    {
        ParsedCommandLine parsed = Parse(
            ["--name", "flag"],
            ("ETCD_NAME", "variable"), ("ETCD_SNAPSHOT_COUNT", "77"), ("ETCD_LOG_LEVEL", "warn"), ("ETCD_UNKNOWN_THING", "1"), ("ETCD_DATA_DIR", ""), ("PATH", "x"));
        Assert.Null(parsed.Failure);
        Assert.Equal("flag", parsed.Options.Member.Name);
        Assert.Equal(77ul, parsed.Options.Member.SnapshotCount);
        Assert.Equal(LogLevel.Warn, parsed.Options.LogLevel);
        Assert.Equal("flag.etcd", parsed.Options.Member.DataDirectory);
        Assert.Contains("recognized environment variable ETCD_NAME, but unused: shadowed by corresponding flag", Texts(parsed));
        Assert.Contains("recognized and used environment variable ETCD_SNAPSHOT_COUNT=77", Texts(parsed));
        Assert.Contains("unrecognized environment variable ETCD_UNKNOWN_THING", Texts(parsed));
    }

    [Fact]
    public void Parse_BadVariable_IsRefusedByItsName()
    {
        ParsedCommandLine parsed = Parse([], ("ETCD_MAX_TXN_OPS", "many"));
        Assert.Contains("ETCD_MAX_TXN_OPS", parsed.Failure, StringComparison.Ordinal);
        Assert.Equal(1, parsed.ExitCode);
    }

    /// <summary>A variable counts as set explicitly, as a flag does.</summary>
    [Fact]
    public void Parse_ListenUrlsByVariable_StillNeedAdvertisedOnes()
    {
        Assert.NotNull(Parse([], ("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:1")).Failure);
        Assert.Null(Parse([], ("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:1"), ("ETCD_ADVERTISE_CLIENT_URLS", "http://127.0.0.1:1")).Failure);
    }

    [Fact]
    public void Parse_HelpAndVersion_WinOverWhatFollows()
    {
        Assert.True(Parse("--help", "--nonsense").ShowHelp);
        Assert.True(Parse("-h").ShowHelp);
        Assert.True(Parse("--version").ShowVersion);
    }

    [Fact]
    public void Help_EveryFlag_IsListedWithItsDefault()
    {
        string help = HelpText.Print();
        Assert.All(FlagTable.All, flag => Assert.Contains($"--{flag.Name} '{flag.Default}'", help, StringComparison.Ordinal));
    }

    /// <summary>The user's documents name these, and etcd 3.4 and later ignore the variables: an open door.</summary>
    [Fact]
    public void Parse_OldCaNames_DemandCertificatesAndSaySo()
    {
        ParsedCommandLine flag = Parse("--ca-file=ca.crt", "--peer-ca-file", "peer-ca.crt");
        var environment = new Dictionary<string, string> { ["ETCD_CA_FILE"] = "ca.crt", ["ETCD_PEER_CA_FILE"] = "peer-ca.crt" };
        ParsedCommandLine variable = CommandLine.Parse([], environment);
        Assert.All([flag, variable], static parsed =>
        {
            Assert.Null(parsed.Failure);
            Assert.Equal(("ca.crt", true),
                (parsed.Options.ClientTls.Settings.TrustedCaFile, parsed.Options.ClientTls.Settings.ClientCertAuth));
            Assert.Equal(("peer-ca.crt", true),
                (parsed.Options.PeerTls.Settings.TrustedCaFile, parsed.Options.PeerTls.Settings.ClientCertAuth));
            Assert.Contains(Texts(parsed), static notice => notice.Contains("--trusted-ca-file with --client-cert-auth", StringComparison.Ordinal));
        });
    }

    /// <summary>A flag that does nothing here says so, unless it asks for what happens anyway.</summary>
    [Theory]
    [InlineData("--logger=capnslog", "--logger: it has no effect here")]
    [InlineData("--snapshot", "--snapshot: it has no effect here: no longer supported - ignoring")]
    [InlineData("--feature-gates=NonBlockingDefrag=false", "--feature-gates: NonBlockingDefrag=false has no effect")]
    [InlineData("--feature-gates=StopGRPCServiceOnDefrag=true,CompactHashCheck=true", "--feature-gates: StopGRPCServiceOnDefrag=true has no effect: a defragmentation does not stop the server")]
    [InlineData("--experimental-enable-lease-checkpoint=false", "--experimental-enable-lease-checkpoint: it has no effect here: the remaining time of a lease is saved")]
    [InlineData("--experimental-corrupt-check-time=1h", "--experimental-corrupt-check-time is an old name that still works; write --corrupt-check-time")]
    [InlineData("--debug", "--debug is an old name that still works; write --log-level=debug")]
    [InlineData("--enable-pprof", null)]
    [InlineData("--logger=zap", null)]
    public void Parse_FlagsWithoutEffect_SaySo(string argument, string? warning)
    {
        ParsedCommandLine parsed = Parse(argument);
        Assert.Null(parsed.Failure);
        if (warning is null)
            Assert.Empty(Texts(parsed));
        else
            Assert.StartsWith(warning, Assert.Single(parsed.Notices, static notice => notice.Level == LogLevel.Warn).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("unrecognized feature gate: Speed (known: ", "Speed=true")]
    [InlineData("missing bool value for CompactHashCheck", "CompactHashCheck")]
    [InlineData("invalid value of CompactHashCheck=x, err: strconv.ParseBool: parsing \"x\": invalid syntax", "CompactHashCheck=x")]
    public void Parse_BadFeatureGates_AreRefused(string text, string gates)
    {
        ParsedCommandLine parsed = Parse("--feature-gates", gates);
        Assert.StartsWith($"invalid value \"{gates}\" for flag -feature-gates: {text}", parsed.Failure, StringComparison.Ordinal);
        Assert.Equal(2, parsed.ExitCode);
    }

    [Theory]
    [InlineData("both --experimental-corrupt-check-time and --corrupt-check-time flags are set. Use only --corrupt-check-time", "--experimental-corrupt-check-time=1h", "--corrupt-check-time=1h")]
    [InlineData("multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\", \"discovery\" or \"discovery-srv\"", "--discovery=http://a/b", "--discovery-srv=c")]
    [InlineData("multiple discovery or bootstrap flags are set.", "--discovery=http://a/b", "--initial-cluster=a=http://b:1")]
    [InlineData("both --discovery-token and --discovery-endpoints must be set", "--discovery-token=a")]
    [InlineData("--log-outputs requires a single file path when --log-rotate-config-json is defined", "--enable-log-rotation")]
    [InlineData("improperly formatted log rotation config: ", "--enable-log-rotation", "--log-outputs=/tmp/x", "--log-rotation-config-json={")]
    public void Parse_ConflictingFlags_AreRefusedAsInEtcd(string text, params string[] arguments)
    {
        ParsedCommandLine parsed = Parse(arguments);
        Assert.StartsWith("error verifying flags, " + text, parsed.Failure, StringComparison.Ordinal);
        Assert.Equal(1, parsed.ExitCode);
    }

    /// <summary>Who may become a proxy need not advertise itself; who looks for others does not know them yet.</summary>
    [Fact]
    public void Parse_ProxyAndDiscovery_NeedNoAddressesOfTheirOwn()
    {
        Assert.Null(Parse("--proxy=on", "--listen-client-urls=http://127.0.0.1:1").Failure);
        ParsedCommandLine discovering = Parse("--discovery=http://a/b", "--listen-client-urls=http://127.0.0.1:1");
        Assert.Null(discovering.Failure);
        Assert.Equal("", discovering.Options.Member.InitialCluster);
        Assert.NotNull(Parse("--discovery=http://a/b", "--discovery-fallback=exit", "--listen-client-urls=http://127.0.0.1:1").Failure);
    }

    /// <summary>One copy of the user's documents has lost a digit of the port.</summary>
    [Fact]
    public void Parse_ListeningWhereNobodyIsSent_IsWarnedOf()
    {
        ParsedCommandLine parsed = Parse("--listen-client-urls=https://127.0.0.1:237", "--advertise-client-urls=https://127.0.0.1:2379");
        Assert.Null(parsed.Failure);
        Assert.StartsWith("--advertise-client-urls sends clients to port 2379, but the server listens on port 237", Assert.Single(Texts(parsed)), StringComparison.Ordinal);
    }

    /// <summary>docker --env-file hands the quotes of a line over; systemd does not.</summary>
    [Fact]
    public void Parse_VariableInQuotes_IsReadWithoutThem()
    {
        ParsedCommandLine parsed = Parse([], ("ETCD_SNAPSHOT_COUNT", "\"100\""), ("ETCD_DISCOVERY_PASSWORD", "secret"));
        Assert.Equal(100ul, parsed.Options.Member.SnapshotCount);
        Assert.DoesNotContain(Texts(parsed), static text => text.Contains("secret", StringComparison.Ordinal));
    }

    /// <summary>As a Kubernetes secret or <c>docker --env-file</c> hands them over.</summary>
    [Fact]
    public void Parse_VariableWithMargins_IsReadWithoutThem()
    {
        ParsedCommandLine parsed = Parse([], ("ETCD_INITIAL_CLUSTER_STATE", "existing  "), ("ETCD_NAME", "m1\n"), ("ETCD_DISCOVERY_PASSWORD", " a b \r\n"));
        Assert.Null(parsed.Failure);
        Assert.Equal(("existing", "m1", " a b "),
            (parsed.Options.InitialClusterState, parsed.Options.Member.Name, parsed.Options.Discovery.Password));
        Assert.Contains("ETCD_NAME had blanks or line breaks around its value; they were removed", Texts(parsed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(true, "--enable-v2", "--v2-deprecation=gone")]
    [InlineData(false, "--enable-v2=false")]
    [InlineData(false, "--v2-deprecation=write-only")]
    public void Parse_V2Switches_DecideTogether(bool isOn, params string[] arguments) =>
        Assert.Equal(isOn, Parse(arguments).Options.Api.EnableV2);

    [Fact]
    public void Parse_TlsFlags_ReachTheirSide()
    {
        ServerOptions options = Parse(
            "--cert-file=a", "--key-file=b", "--client-cert-auth", "--trusted-ca-file=c", "--peer-cert-file=d", "--peer-cert-allowed-cn=x,y",
            "--experimental-peer-skip-client-san-verification", "--cipher-suites=S,T", "--peer-auto-tls").Options;
        Assert.Equal(("a", "b", "c", true), (options.ClientTls.Settings.CertFile, options.ClientTls.Settings.KeyFile,
            options.ClientTls.Settings.TrustedCaFile, options.ClientTls.Settings.ClientCertAuth));
        Assert.Equal("d", options.PeerTls.Settings.CertFile);
        Assert.Equal(["x", "y"], options.PeerTls.Settings.AllowedCommonNames);
        Assert.True(options.PeerTls is { Settings.SkipsClientSanVerification: true, AutoTls: true, Settings.ClientCertAuth: false });
        Assert.Equal(["S", "T"], options.CipherSuites);
    }

    [Theory]
    [InlineData("periodic", "0", 0, 0)]
    [InlineData("periodic", "2", 120, 0)]
    [InlineData("periodic", "30m", 30, 0)]
    [InlineData("revision", "1000", 0, 1000)]
    public void AutoCompaction_Forms_AreRead(string mode, string retention, int minutes, long revisions)
    {
        Assert.True(AutoCompaction.TryParse(mode, retention, out AutoCompaction result));
        Assert.Equal(new AutoCompaction(TimeSpan.FromMinutes(minutes), revisions), result);
    }

    /// <summary>Spellings that Go's flag packages take.</summary>
    [Fact]
    public void Parse_SpellingsOfGo_AreRead()
    {
        ServerOptions options = Parse("--log-level=DEBUG", "--quota-backend-bytes=0x10", "--max-txn-ops=1_000", "--v2-deprecation=write-only-skip-check").Options;
        Assert.Equal((LogLevel.Debug, 16L, 1000), (options.LogLevel, options.Member.Backend.QuotaBackendBytes, options.Api.MaxTxnOps));
        Assert.Equal([LogLevel.Warn, LogLevel.Panic, LogLevel.Info], new[] { "WARN", "dpanic", "" }.Select(static level => Parse("--log-level=" + level).Options.LogLevel));
        ParsedCommandLine duration = Parse("--auto-compaction-mode=revision", "--auto-compaction-retention=1h");
        Assert.Null(duration.Failure);
        Assert.Contains(Texts(duration), static text => text.Contains("it keeps 3600000000000 of them", StringComparison.Ordinal));
    }

    /// <summary>Containers get variables that are meant for other programs, passwords among them; URLs and tokens of ours can be secrets, too.</summary>
    [Fact]
    public void Parse_Secrets_AreNeverSaid()
    {
        (string, string)[] variables =
        [
            ("ETCD_ROOT_PASSWORD", "secret-1"), ("ETCD_DISCOVERY", "https://disc.example/secret-2"), ("ETCD_DISCOVERY_PROXY", "http://ann:secret-3@proxy.example"),
            ("ETCD_DISCOVERY_PASSWORD", "secret-4"),
        ];
        ParsedCommandLine parsed = Parse([], variables);
        Assert.Null(parsed.Failure);
        Assert.Contains("unrecognized environment variable ETCD_ROOT_PASSWORD", Texts(parsed));
        Assert.DoesNotContain(Texts(parsed), static text => text.Contains("secret", StringComparison.Ordinal));
        Assert.Equal(
            ["etcd", "--discovery-password=…", "-discovery", "…", "--listen-client-urls=http://…@a:1"],
            CommandLine.WithoutSecrets(["etcd", "-discovery-password=secret", "-discovery", "secret", "--listen-client-urls=http://u:secret@a:1"]));
    }

    /// <summary>"localhost" would lead clients and members to themselves.</summary>
    [Theory]
    [InlineData("http://0.0.0.0:2379", "http://localhost:2379", "http://10.0.0.5:2379")]
    [InlineData("http://0.0.0.0:1", "http://localhost:2379", "http://10.0.0.5:1")]
    [InlineData("http://0.0.0.0:2379", "http://example.org:2379", "http://example.org:2379")]
    [InlineData("http://127.0.0.1:2379", "http://localhost:2379", "http://localhost:2379")]
    public void Check_ListeningEverywhere_AdvertisesTheMachine(string listen, string advertise, string result)
    {
        var options = new ServerOptions { ListenClientUrls = [new Uri(listen)], AdvertiseClientUrls = [new Uri(advertise)], ListenPeerUrls = [new Uri("http://0.0.0.0:2380")] };
        Assert.Null(OptionRules.Check(options, [], static () => "10.0.0.5"));
        Assert.Equal(new Uri(result), options.AdvertiseClientUrls[0]);
        Assert.Equal("default=http://10.0.0.5:2380", options.Member.InitialCluster);
    }

    private static IEnumerable<string> Texts(ParsedCommandLine parsed) => parsed.Notices.Where(static notice => notice.Level > LogLevel.Debug).Select(static notice => notice.Text);

    private static ParsedCommandLine Parse(params string[] arguments) => CommandLine.Parse(arguments, new Dictionary<string, string>(StringComparer.Ordinal));

    private static ParsedCommandLine Parse(string[] arguments, params (string Name, string Value)[] environment) =>
        CommandLine.Parse(arguments, environment.ToDictionary(static e => e.Name, static e => e.Value, StringComparer.Ordinal));
}
