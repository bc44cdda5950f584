using System.Globalization;
using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Every kind of TLS for clients with every kind for peers, in clusters of our members and of real ones.</summary>
public sealed class TlsMatrixTests : IDisposable
{
    private static readonly string[] s_clientModes = ["off", "server", "mutual", "auto"];
    private static readonly string[] s_peerModes = ["off", "mutual", "auto"];

    private readonly TestPki _pki = new();

    /// <summary>One cluster per kind of peer TLS: four of our members, one per kind of client TLS, and two real ones that take turns.</summary>
    [Fact]
    public void ClientModes_TimesPeerModes_AllWorkInMixedClusters()
    {
        string debian = EtcdProgram.Debian(), newer = RealTool.RequireEtcd35("etcd");
        var table = new StringBuilder("| client TLS | peer TLS | member | writes | reads all | stranger |\n|---|---|---|---|---|---|\n");
        string[] rows = [.. s_peerModes.SelectMany((peerMode, turn) => TryCluster(peerMode,
        [
            .. s_clientModes.Select(static mode => new Row(EtcdProgram.Ours, "ours", mode)),
            new Row(debian, "etcd 3.4", s_clientModes[(turn + 2) % s_clientModes.Length]),
            new Row(newer, "etcd 3.5", s_clientModes[(turn + 1) % s_clientModes.Length]),
        ]))];
        foreach (string row in rows)
            table.AppendLine(CultureInfo.InvariantCulture, $"{row}");
        TestContext.Current.SendDiagnosticMessage("{0}", table);
        Assert.True(rows.All(static row => row.EndsWith("| yes | yes | refused |", StringComparison.Ordinal)), table.ToString());
        Assert.Equal(s_peerModes.Length * (s_clientModes.Length + 2), rows.Length);
    }

    public void Dispose() => _pki.Dispose();

    private IEnumerable<string> TryCluster(string peerMode, Row[] rows)
    {
        using var cluster = new ProcessCluster([.. rows.Select(row => new MemberPlan(row.Program, ServerFlags(row.ClientMode)))], PeerFlags(peerMode));
        Etcdctl[] clients = [.. rows.Select((row, i) => new Etcdctl($"{(row.ClientMode == "off" ? "http" : "https")}://{cluster.Members[i].Endpoint}", null, ClientFlags(row.ClientMode)))];
        bool[] writes = [.. clients.Select(static (client, i) => client.Try("put", $"from{i}", "v").ExitCode == 0)];
        bool[] reads = [.. clients.Select(client => client.Try("get", "from", "--prefix", "--print-value-only").Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Length == rows.Length)];
        for (int i = 0; i < rows.Length; i++)
        {
            yield return $"| {rows[i].ClientMode} | {peerMode} | {rows[i].Name} | {(writes[i] ? "yes" : "NO")} | {(reads[i] ? "yes" : "NO")} | "
                + $"{(IsRefused(cluster.Members[i].Endpoint, rows[i].ClientMode) ? "refused" : "SERVED")} |";
        }
    }

    private string[] ServerFlags(string mode)
    {
        if (mode is "off" or "auto")
            return mode == "off" ? [] : ["--auto-tls"];
        TestPair pair = _pki.Issue();
        string[] served = ["--cert-file", pair.Cert, "--key-file", pair.Key];
        return mode == "server" ? served : [.. served, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile];
    }

    private string[] PeerFlags(string mode)
    {
        if (mode is "off" or "auto")
            return mode == "off" ? [] : ["--peer-auto-tls"];
        TestPair pair = _pki.Issue();
        return ["--peer-cert-file", pair.Cert, "--peer-key-file", pair.Key, "--peer-client-cert-auth", "--peer-trusted-ca-file", _pki.CaFile];
    }

    private string[] ClientFlags(string mode)
    {
        if (mode is "off" or "auto")
            return mode == "off" ? [] : ["--insecure-transport=false", "--insecure-skip-tls-verify"];
        TestPair pair = _pki.Issue("ann", [TestPki.ClientAuth]);
        return mode == "server" ? ["--cacert", _pki.CaFile] : ["--cacert", _pki.CaFile, "--cert", pair.Cert, "--key", pair.Key];
    }

    /// <summary>A client that lacks what the mode demands: a certificate, TLS, or clear text.</summary>
    private static bool IsRefused(string endpoint, string mode)
    {
        string url = $"{(mode is "off" or "mutual" ? "https" : "http")}://{endpoint}/version";
        ToolResult answer = RealTool.Run(RealTool.Require("curl", "curl"), ["-sS", "-k", "--max-time", "10", url]);
        return !answer.Output.Contains("etcdserver", StringComparison.Ordinal);
    }

    private sealed record Row(string Program, string Name, string ClientMode);
}
