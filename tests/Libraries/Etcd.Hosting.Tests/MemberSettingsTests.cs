using Etcd.Hosting.Configuration;
using Etcd.Settings;
using Etcd.TestKit;

namespace Etcd.Hosting.Tests;

/// <summary>What <c>etcdutl restore</c> reads of a member's settings is what the server gets.</summary>
public sealed class MemberSettingsTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--name a -data-dir=/x --data-dir /y --enable-v2 --wal-dir /w", "ETCD_NAME=b", "")]
    [InlineData("--wal-dir=", "ETCD_NAME=\"b\"|ETCD_DATA_DIR= /x |ETCD_WAL_DIR=/w|ETCD_INITIAL_CLUSTER_STATE=existing", "")]
    [InlineData("", "ETCD_NAME=|ETCD_DISCOVERY_SRV=example.com", "")]
    [InlineData("--name ignored --config-file FILE", "ETCD_DATA_DIR=/ignored", "name: 010\nName: other\nwal-dir:\n")]
    [InlineData("", "ETCD_CONFIG_FILE=FILE", "{\"NAME\": \"a\", \"initial-advertise-peer-urls\": [\"http://a:1\", \"http://b:1\"]}")]
    [InlineData("--config-file=FILE", "", "peer-transport-security:\n  auto-tls: true\n  data-dir: /indented\n")]
    [InlineData("--config-file=FILE", "", "discovery-config:\n  name: indented\n")]
    [InlineData("--config-file=FILE", "", "discovery-config:\n  token: t\n  endpoints: [http://a:1]\n")]
    public void Read_Settings_EqualTheServers(string flags, string variables, string yaml)
    {
        string file = Write("etcd.yaml", yaml);
        string[] arguments = flags.Replace("FILE", file, StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Dictionary<string, string> environment = variables.Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Split('=', 2)).ToDictionary(static pair => pair[0], pair => pair[1] == "FILE" ? file : pair[1]);

        ParsedCommandLine parsed = CommandLine.Parse(arguments, environment);
        var settings = MemberSettings.Read(arguments, environment, "", static _ => { });

        Assert.Null(parsed.Failure);
        ServerOptions server = parsed.Options;
        Assert.Equal(server.Member.Name, settings[MemberSettings.Name] ?? "default");
        Assert.Equal(server.Member.DataDirectory, settings[MemberSettings.DataDirectory] ?? server.Member.Name + ".etcd");
        Assert.Equal(server.Member.WalDirectory, settings[MemberSettings.WalDirectory] ?? "");
        Assert.Equal(string.Join(',', server.Member.PeerUrls), settings[MemberSettings.PeerUrls] ?? "http://localhost:2380");
        Assert.Equal(server.InitialClusterState, settings[MemberSettings.ClusterState] ?? "new");
        Assert.Equal(server.Discovery.Ways > 0, settings.UsesDiscovery);
    }

    [Theory]
    [InlineData("\ufeff# A=no\r\n; A=no\r\n\r\n[Member]\r\n  A = \"x y\"  \r\n", "x y")]
    [InlineData("A=first\nexport A='$B\\n'", "$B\\n")]
    [InlineData("A=one,\\\ntwo # three\n", "one,two # three")]
    [InlineData("A=\"one,\\\n\\\"two\\\"\"\nB=it's\n", "one,\"two\"")]
    [InlineData("A=\nB=x", "")]
    public void EnvironmentFile_Value_IsReadAsBySystemd(string text, string value)
    {
        if (text.StartsWith("A=one,", StringComparison.Ordinal))
            OsKind.Unix.Require("backslashes outside quotes that escape");
        Dictionary<string, string> variables = [];

        EnvironmentFile.Read(Write("etcd.conf", text), variables, skipsOtherLines: false);

        Assert.Equal(value, variables["A"]);
    }

    [Theory]
    [InlineData("A=1\nname: a\n", "line 2 is not NAME=value")]
    [InlineData("\n\nA=\"open\nB=2\n", "line 3 has a quote that is never closed")]
    public void EnvironmentFile_OtherContent_NamesTheLine(string text, string error) => Assert.Contains(
        error,
        Assert.Throws<SettingsException>(
            () => EnvironmentFile.Read(Write("etcd.conf", text), new Dictionary<string, string>(), skipsOtherLines: false)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void ServiceUnit_FilesAndDropIns_CountInSystemdsOrder()
    {
        string unit = Write("etcd.service", $"""
            [Unit]
            User=wrong
            [Service]
            User=etcd
            Environment=DAEMON_ARGS= ETCD_NAME=%H "ETCD_DATA_DIR=/var/lib/my etcd" A=unit
            EnvironmentFile=-{_folder.Combine("missing")}
            EnvironmentFile=-{Write("default", "A=file\nexport ETCD_NAME=skipped\nDAEMON_ARGS=\"--b '1 2'\"\n")}
            ExecStart=/usr/bin/old
            """);
        Directory.CreateDirectory(unit + ".d");
        Write(
            "etcd.service.d/10.conf",
            "[Service]\nEnvironment=A=drop-in\nExecStart=\nExecStart=/usr/bin/etcd \\\n# no\n --a=${A} $DAEMON_ARGS\n");

        var read = ServiceUnit.Read(UnitFiles.Open(unit));

        Assert.Equal(["/usr/bin/etcd", "--a=file", "--b", "1 2"], read.Command);
        Assert.Equal((System.Net.Dns.GetHostName(), "/var/lib/my etcd"), (read.Variables["ETCD_NAME"], read.Variables["ETCD_DATA_DIR"]));
        Assert.Equal(("etcd", "/"), (read.User, read.WorkingDirectory));
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(_folder.Combine(name), text);
        return _folder.Combine(name);
    }
}
