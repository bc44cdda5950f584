using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Post-quantum certificates that OpenSSL has written, on both ports. The programs get OpenSSL 3.5 from conda-forge.</summary>
public sealed class MlDsaTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly string _openSsl = RealTool.RequireFromConda("openssl", "openssl-pq");

    private string[] WithNewOpenSsl => ["env", $"LD_LIBRARY_PATH={Path.GetFullPath("../../lib", _openSsl)}"];

    /// <param name="form">Go, and so kubeadm, writes only the seed.</param>
    [Theory]
    [InlineData("ML-DSA-44", "seed-only")]
    [InlineData("ML-DSA-65", "seed-priv")]
    [InlineData("ML-DSA-87", "priv-only")]
    public void Member_ServesEtcdctlAndOpenSsl_AndRejectsAStranger(string algorithm, string form)
    {
        IssueAll(algorithm, form);
        Issue("stranger", algorithm, form, "");
        using EtcdProcess server = Member();
        server.Wrapper = WithNewOpenSsl;
        server.Launch();

        server.LastRun.WaitUntil(() => Put(server, "own").ExitCode == 0, "the member does not serve");

        Assert.Contains("unknown certificate authority", Put(server, "stranger").Error, StringComparison.Ordinal);
        string shown = OpenSsl(
            $"s_client -verify_return_error -CAfile root.pem -cert own.pem -cert_chain middle.pem -key own.key -connect 127.0.0.1:{server.PeerPort}");
        Assert.Contains($"Peer signature type: mldsa{algorithm[^2..]}", shown, StringComparison.Ordinal);
        RealTool.Run(RealTool.Require("etcdctl", "etcd-client"), [$"--endpoints=https://{server.Endpoint}", "--insecure-skip-tls-verify",
            "--command-timeout=500ms", "get", "k"]);
        server.LastRun.WaitUntil(
            () => server.Log.Contains($"the key is {algorithm}", StringComparison.Ordinal), "Go's client is not explained");
    }

    [Fact]
    public void Start_WithoutTheAlgorithm_OrWithoutTls13_NamesTheFileAndTheFix()
    {
        IssueAll("ML-DSA-44", "seed-only");
        using EtcdProcess old = Member(), limited = Member("--tls-max-version", "TLS1.2");
        old.Wrapper =
            ["env", $"LD_LIBRARY_PATH={RealTool.RequireLibrary("openssl-1.1", "libssl.so.1.1")}", "DOTNET_OPENSSL_VERSION_OVERRIDE=1.1"];
        limited.Wrapper = WithNewOpenSsl;

        Assert.NotEqual(0, old.RunToEnd());
        Assert.NotEqual(0, limited.RunToEnd());

        Assert.Contains("own.key cannot be used: ML-DSA needs OpenSSL 3.5 or later", old.Log, StringComparison.Ordinal);
        Assert.Contains("own.pem has such a key: remove --tls-max-version", limited.Log, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();

    private EtcdProcess Member(params string[] more)
    {
        string[] Side(string prefix) =>
            [$"{prefix}cert-file", P("own.pem"), $"{prefix}key-file", P("own.key"), $"{prefix}trusted-ca-file", P("root.pem")];
        return new EtcdProcess(OurProgram.Native("etcd"), P("data"), flags: [.. Side("--"), .. Side("--peer-"), .. more]);
    }

    private ToolResult Put(EtcdProcess server, string pair) => RealTool.Run(WithNewOpenSsl[0], [
        WithNewOpenSsl[1], OurProgram.Native("etcdctl"), $"--endpoints=https://{server.Endpoint}", "--cacert=root.pem",
        $"--cert={pair}.pem",
        $"--key={pair}.key", "put", "k", "v"], directory: _folder.Path);

    private void IssueAll(string algorithm, string form)
    {
        Issue("root", algorithm, form, "");
        Issue("middle", algorithm, form, "-CA root.pem -CAkey root.key");
        Issue("own", algorithm, form, "-CA middle.pem -CAkey middle.key -addext subjectAltName=IP:127.0.0.1");
        File.AppendAllText(P("own.pem"), File.ReadAllText(P("middle.pem")));
    }

    private void Issue(string name, string algorithm, string form, string more)
    {
        OpenSsl($"genpkey -algorithm {algorithm} -provparam ml-dsa.output_formats={form} -out {name}.key");
        OpenSsl($"req -x509 -days 2 -key {name}.key -subj /CN={name} -out {name}.pem {more}");
    }

    private string OpenSsl(string arguments) =>
        RealTool.Run(_openSsl, arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), directory: _folder.Path).Succeeded().Output;

    private string P(string name) => _folder.Combine(name);
}
