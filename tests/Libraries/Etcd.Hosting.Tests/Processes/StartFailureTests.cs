using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Etcd.Hosting.Tests.Processes;

/// <summary>Starts that cannot work: one line that names what, where and the fix, no stack, and nothing written that the next start would stumble over.</summary>
[SystemTest]
public sealed class StartFailureTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _data;

    public StartFailureTests() => _data = _folder.Combine("data");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("--listen-peer-urls")]
    [InlineData("--listen-metrics-urls")]
    public void TakenPort_IsNamedWithItsFlag_AndNothingIsWritten(string flag)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        string address = other.LocalEndpoint.ToString()!;
        (string error, string fix) = Fail($"{flag}=http://{address}");
        Assert.Equal($"listen tcp {address}: bind: address already in use", error);
        Assert.Contains(flag, fix, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_data));
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.1")]
    [InlineData("127.0.0.1", "0.0.0.0")]
    public void OverlappingAddresses_AreBothNamed_AndNothingIsWritten(string first, string second)
    {
        int port = Ports.Next();
        (string error, string fix) = Fail($"--listen-client-urls=http://{first}:{port},http://{second}:{port}");
        Assert.Equal(
            $"listen tcp 127.0.0.1:{port}: bind: address already in use: it overlaps 0.0.0.0:{port} of --listen-client-urls", error);
        Assert.StartsWith("leave one of the two addresses out", fix, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_data));
    }

    [Theory]
    [InlineData(1, "does not exist")]
    [InlineData(120, "the path of a unix socket has at most 107 bytes")]
    public void ImpossibleUnixSocket_IsNamedWithTheCause(int folderLetters, string cause)
    {
        string path = $"/no/such/{new string('x', folderLetters)}/socket";
        (string error, string fix) = Fail($"--listen-client-urls=unix://{path}");
        Assert.StartsWith($"listen unix {path}: ", error, StringComparison.Ordinal);
        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.Contains("--listen-client-urls", fix, StringComparison.Ordinal);
    }

    [Fact]
    public void MissingCertificate_IsNamed_AndNothingIsWritten()
    {
        (string error, string fix) = Fail("--peer-cert-file=/no/such/cert.pem", "--peer-key-file=/no/such/key.pem", "--auto-tls");
        Assert.Contains("/no/such/", error + fix, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_data));
    }

    [Fact]
    public void MissingAuthority_BesideACertificateThatIsToBeMade_IsNamed_AndNothingIsWritten()
    {
        (string error, string fix) = Fail("--auto-tls", "--client-cert-auth", "--trusted-ca-file=/no/such/ca.pem", "--listen-client-urls=https://127.0.0.1:0");
        Assert.Contains("/no/such/ca.pem", error + fix, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_data));
    }

    [Fact]
    public void SecondServerOnTheSameDirectory_IsTold()
    {
        using var first = new EtcdProcess(EtcdProgram.Ours, _data, "default", "--unsafe-no-fsync");
        first.Start();
        (string error, string fix) = Fail();
        Assert.Contains("locked by another process", error, StringComparison.Ordinal);
        Assert.Contains("another etcd process uses this data directory", fix, StringComparison.Ordinal);
    }

    /// <summary>Go's etcd starts an empty log beside the full database, and loses what it is told.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ForgottenWalDir_IsAskedFor_AndNothingIsWritten(bool isForgotten)
    {
        string[] flag = [$"--wal-dir={_folder.Combine("wal")}"];
        using (var first = new EtcdProcess(EtcdProgram.Ours, _data, "default", ["--unsafe-no-fsync", .. isForgotten ? flag : []]))
        {
            first.Start();
            first.Ctl.Run("put", "k", "v");
            first.Stop();
        }
        string[] before = Snapshot();
        (string error, string fix) = Fail(isForgotten ? [] : flag);
        Assert.Contains("has no write-ahead log", error, StringComparison.Ordinal);
        Assert.Contains("--wal-dir", fix, StringComparison.Ordinal);
        Assert.Equal(before, Snapshot());
        using var again = new EtcdProcess(EtcdProgram.Ours, _data, "default", ["--unsafe-no-fsync", .. isForgotten ? flag : []]);
        again.Start();
        Assert.Equal("k\nv\n", again.Ctl.Run("get", "k"));
    }

    [Theory]
    [InlineData("--max-txn-ops=x", "invalid value \"x\" for flag -max-txn-ops: parse error. See 'etcd --help'.\n")]
    [InlineData("--nonsense", "flag provided but not defined: -nonsense. See 'etcd --help'.\n")]
    public void WrongFlag_IsOneLine(string flag, string text)
    {
        ToolResult result = RealTool.Run(EtcdProgram.Ours, [flag]);
        Assert.Equal((2, text, ""), (result.ExitCode, result.Error, result.Output));
    }

    [Fact]
    public void LogFileInAMissingFolder_IsNamed()
    {
        ToolResult result = RealTool.Run(EtcdProgram.Ours, ["--log-outputs=/no/such/etcd.log"]);
        Assert.Equal((1, "etcd: a file of --log-outputs cannot be opened: open /no/such/etcd.log: no such file or directory; choose another, or stderr\n"), (result.ExitCode, result.Error));
    }

    private string[] Snapshot() =>
        [.. Directory.EnumerateFiles(_folder.Path, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(static path => $"{path} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path)))}")];

    private (string Error, string Fix) Fail(params string[] flags)
    {
        string[] usual = [$"--data-dir={_data}", "--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:1", "--listen-peer-urls=http://127.0.0.1:0", "--unsafe-no-fsync"];
        ToolResult result = RealTool.Run(EtcdProgram.Ours, [.. usual, .. flags]);
        Assert.Equal(1, result.ExitCode);
        Assert.DoesNotContain("   at ", result.Error, StringComparison.Ordinal);
        JsonNode last = JsonNode.Parse(result.Error.TrimEnd().Split('\n')[^1])!;
        Assert.Equal("fatal", (string?)last["level"]);
        return ((string)last["error"]!, (string)last["cure"]!);
    }
}
