using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Packaging.Operations;

/// <summary>The runbook's cluster on loopback: members a, b and c with mutual TLS, each started from its settings file as systemd would.</summary>
internal sealed class RunbookCluster : ProcessCluster
{
    private readonly X509Certificate2 _authority;
    private readonly X509Certificate2 _identity;
    private readonly HttpClient _http;

    /// <param name="members">One letter each.</param>
    public RunbookCluster(string members)
        : base(OurProgram.Native("etcd"), members.Select(char.ToString))
    {
        PkiUp();
        _authority = X509CertificateLoader.LoadCertificateFromFile(P("client/ca.pem"));
        _identity = X509Certificate2.CreateFromPemFile(P("client/client.pem"), P("client/client-key.pem"));
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck, CustomTrustStore = { _authority } };
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, SslOptions = { ClientCertificates = [_identity], CertificateChainPolicy = trust } });
    }

    /// <summary>A member's address as the runbook writes it.</summary>
    public static string Address(char member) => $"10.0.0.{member - 'a' + 1}";

    public static string Url(char member) => $"https://{Address(member)}:2379";

    public void AddSettings(char member, params IEnumerable<string> lines) => File.AppendAllLines(P($"{member}/etcd.conf"), lines);

    /// <summary>Starts members and waits until they serve.</summary>
    /// <param name="members">One letter each.</param>
    /// <param name="program">Null for our server.</param>
    /// <param name="setting">A variable for this start only.</param>
    public async Task StartAsync(string members, string? program = null, string setting = "")
    {
        foreach (char member in members)
            Launch(member, program, setting);
        foreach (char member in members)
        {
            this[$"{member}"].WaitUntilServing();
            await HasAsync(member, "any");
        }
    }

    /// <summary>Starts a member without waiting for it.</summary>
    public void Launch(char member, string? program = null, string setting = "")
    {
        EtcdProcess process = this[$"{member}"];
        (process.Wrapper, process.Flags) = (["/bin/sh", "-ac", $". {P($"{member}/etcd.conf")}\n{setting}\nexec \"$0\""], []);
        process.Launch(program ?? OurProgram.Native("etcd"));
    }

    /// <summary>Kills members and deletes their data.</summary>
    public void Lose(string members)
    {
        foreach (EtcdProcess member in members.Select(member => this[$"{member}"]))
        {
            member.Kill();
            Directory.Delete(member.DataDirectory, recursive: true);
        }
    }

    /// <summary>Runs commands in a shell that has the runbook's variables. Both outputs are in <see cref="ToolResult.Output"/>.</summary>
    public ToolResult Try(string commands)
    {
        string variables = Runbook.Code("export ETCDCTL_ENDPOINTS");
        foreach (char absent in "abc"[Members.Count..])
            variables = variables.Replace("," + Url(absent), "", StringComparison.Ordinal);
        string script = $$"""
            exec 2>&1
            etcdctl() { "$0" "$@"; }
            etcdutl() { "$ETCDUTL" "$@"; }
            chown() { test -d "$3"; } # The members run as the user of the test.
            export ETCDCTL_DIAL_TIMEOUT=20s ETCDCTL_COMMAND_TIMEOUT=20s
            {{variables}}
            {{commands}}
            """;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["ETCDUTL"] = OurProgram.Native("etcdutl") };
        return RealTool.Run(
            "/bin/bash", ["-ec", OnLoopback(script), OurProgram.Native("etcdctl")], directory: P("client"), environment: environment);
    }

    public string Run(string commands) => Try(commands).Succeeded().Output;

    /// <summary>For commands that fail until the cluster has settled.</summary>
    /// <param name="commands">Repeated until they succeed.</param>
    public async Task<string> RepeatAsync(string commands)
    {
        return (await Wait.ForAsync(() => Task.FromResult(Try(commands)), static result => result.ExitCode == 0)).Output;
    }

    /// <summary>Writes a key through member a until the answer has a text: by default, until the write is accepted.</summary>
    public Task PutAsync(string key, int valueBytes = 1, string answer = "\"revision\"") => Servers.WaitAsync(
        async () => (await PostAsync('a', "put", $"{Key(key)},\"value\":\"{Convert.ToBase64String(new byte[valueBytes])}\"")).Contains(answer, StringComparison.Ordinal),
        $"a write is answered with {answer}");

    public async Task<bool> HasAsync(char member, string key)
    {
        string answer = "";
        await Servers.WaitAsync(async () => (answer = await PostAsync(member, "range", Key(key))).Contains("\"revision\"", StringComparison.Ordinal), $"{member} reads");
        return answer.Contains("\"kvs\"", StringComparison.Ordinal);
    }

    /// <summary>A new cluster decides its version shortly after it begins to serve.</summary>
    public Task WaitForVersionAsync(string version) => Servers.WaitAsync(
        async () => (await _http.GetStringAsync($"{OnLoopback(Url('a'))}/version", TestContext.Current.CancellationToken)).Contains($"\"etcdcluster\":\"{version}\"", StringComparison.Ordinal),
        $"the cluster has version {version}");

    public override void Dispose()
    {
        _http.Dispose();
        _identity.Dispose();
        _authority.Dispose();
        base.Dispose();
    }

    private static string Key(string key) => $"\"key\":\"{Convert.ToBase64String(Encoding.UTF8.GetBytes(key))}\"";

    private string OnLoopback(string text)
    {
        foreach (char member in "abc")
        {
            string host = Address(member).Replace("10.", "127.", StringComparison.Ordinal);
            text = text.Replace($"{Address(member)}:2379", $"{host}:{Members[0].ClientPort}", StringComparison.Ordinal)
                .Replace($"{Address(member)}:2380", $"{host}:{Members[0].PeerPort}", StringComparison.Ordinal)
                .Replace(Address(member), host, StringComparison.Ordinal);
        }
        Assert.DoesNotContain("10.0.0.", text, StringComparison.Ordinal);
        return text;
    }

    private async Task<string> PostAsync(char member, string method, string fields)
    {
        using var body = new StringContent($"{{{fields}}}");
        using HttpResponseMessage response = await _http.PostAsync($"{OnLoopback(Url(member))}/v3/kv/{method}", body, TestContext.Current.CancellationToken);
        return await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
    }
}
