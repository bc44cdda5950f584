using System.Text.Json.Nodes;
using Etcd.TestKit;

namespace Cfssl.Tests;

/// <summary>Scans of a TLS server, beside the original's.</summary>
public sealed class ScanTests : IDisposable
{
    private readonly TempDirectory _folder = new();

    public ScanTests()
    {
        string ca = OurTool.CfsslWithInput("""{"CN":"ca"}""", "gencert", "-initca", "-").Succeeded().Output;
        Write("ca.pem", CertificateFields.Member(ca, "cert"));
        Write("ca-key.pem", CertificateFields.Member(ca, "key"));
        string server = OurTool.CfsslWithInput(
            """{"CN":"server","hosts":["127.0.0.1"]}""", "gencert", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-").Succeeded().Output;
        Write("server.pem", CertificateFields.Member(server, "cert"));
        Write("server-key.pem", CertificateFields.Member(server, "key"));
    }

    public void Dispose() => _folder.Dispose();

    [Fact, SystemTest]
    public void Scan_TlsServer_SameGradesAsTheOriginal()
    {
        using RunningServer server = RunningServer.Start(
            OurTool.PathOf("cfssl"), "serve", "-ca", P("ca.pem"), "-ca-key", P("ca-key.pem"), "-tls-cert", P("server.pem"), "-tls-key", P("server-key.pem"));
        string closed = "127.0.0.1:1";
        foreach (string[] arguments in new string[][]
        {
            [server.Address],
            ["-ca-bundle", P("ca.pem"), server.Address],
            ["-ca-bundle", P("ca.pem"), server.Address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)],
            [closed],
            ["-family", "PKI", "-scanner", "Expir", server.Address],
            ["-family", "nothing", server.Address],
        })
        {
            string[] scanners = arguments.Contains("-family") ? [] : ["-family", "Connectivity|PKI", "-scanner", "DNS|Dial|Chain|Multiple"];
            ToolResult theirs = ScanByTheOriginal([.. scanners, .. arguments]);
            ToolResult ours = OurTool.Cfssl(["scan", .. scanners, .. arguments]).Succeeded();
            Assert.Equal(theirs.Output, ours.Output);
        }
    }

    /// <summary>The original waits a second for a handshake, which a busy machine may need longer for.</summary>
    private static ToolResult ScanByTheOriginal(string[] arguments)
    {
        ToolResult? result = null;
        Wait.Until(() => !(result = DebianCfssl.Run(["scan", .. arguments]).Succeeded()).Output.Contains("timed out"));
        return result!;
    }

    [Fact]
    public void Scan_HostsFromAFile_AllOfThemUpToTheLimit()
    {
        Write("hosts.csv", "1,127.0.0.1:1\n2,127.0.0.1:2\n3,127.0.0.1:3\n");
        string output = OurTool.Cfssl("scan", "-family", "Connectivity", "-scanner", "TCP", "-max-hosts", "2", "-csv", P("hosts.csv")).Succeeded().Output;
        Assert.Contains("=== 127.0.0.1:1 ===", output, StringComparison.Ordinal);
        Assert.Contains("=== 127.0.0.1:2 ===", output, StringComparison.Ordinal);
        Assert.DoesNotContain("127.0.0.1:3", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Scan_OutOfTime_Fails()
    {
        using var silent = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        silent.Start();
        ToolResult ours = OurTool.Cfssl("scan", "-timeout", "100ms", silent.LocalEndpoint.ToString()!);
        Assert.Equal(1, ours.ExitCode);
        Assert.Contains("Scan timed out", ours.Error, StringComparison.Ordinal);
    }

    [Fact, SystemTest]
    public void Scan_List_DescribesEveryScannerInTheOriginalsWords()
    {
        JsonNode theirs = JsonNode.Parse(DebianCfssl.Run("scan", "-list").Succeeded().Output)!;
        JsonNode ours = JsonNode.Parse(OurTool.Cfssl("scan", "-list").Succeeded().Output)!;
        foreach ((string family, JsonNode? described) in ours.AsObject())
        {
            Assert.Equal(theirs[family]!["description"]!.GetValue<string>(), described!["description"]!.GetValue<string>());
            foreach ((string scanner, JsonNode? text) in described["scanners"]!.AsObject())
                Assert.Equal(theirs[family]!["scanners"]![scanner]!.ToJsonString(), text!.ToJsonString());
        }
    }

    [Fact]
    public void Scan_BadPattern_IsRefused()
    {
        ToolResult ours = OurTool.Cfssl("scan", "-family", "(", "127.0.0.1:1");
        Assert.Equal(1, ours.ExitCode);
        Assert.Contains("hint: -family is a regular expression", ours.Error, StringComparison.Ordinal);
    }


    private string P(string name) => _folder.Combine(name);

    private void Write(string name, string text) => File.WriteAllText(P(name), text);
}
