using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace Interop.Security;

/// <summary>Client certificates of OpenSSL with each kind of key that TLS knows: the server reads keys with a choice of OpenSSL's decoders.</summary>
public sealed class ClientKeyTests : IDisposable
{
    private readonly TempDirectory _folder = new();
    private readonly TestPki _pki = new();
    private readonly EtcdProcess _server;

    public ClientKeyTests()
    {
        TestPair pair = _pki.Issue();
        File.WriteAllText(TrustedCas, File.ReadAllText(_pki.CaFile));
        OpenSsl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=clients -days 2 -keyout ca.key -out ca.pem");
        File.AppendAllText(TrustedCas, File.ReadAllText(_folder.Combine("ca.pem")));
        File.WriteAllText(_folder.Combine("usage"), "extendedKeyUsage=clientAuth\n");
        _server = EtcdProcess.StartNew(_folder, null, "--cert-file", pair.Cert, "--key-file", pair.Key, "--client-cert-auth", "--trusted-ca-file", TrustedCas);
    }

    private string TrustedCas => _folder.Combine("cas.pem");

    [Theory]
    [InlineData("rsa:2048")]
    [InlineData("ec -pkeyopt ec_paramgen_curve:P-256")]
    [InlineData("ec -pkeyopt ec_paramgen_curve:P-521")]
    [InlineData("ed25519")]
    public void Client_WithAnyKeyThatGoTakes_IsServed(string key)
    {
        OpenSsl($"req -new -newkey {key} -nodes -subj /CN=ann -keyout ann.key -out ann.csr");
        OpenSsl("x509 -req -in ann.csr -CA ca.pem -CAkey ca.key -days 2 -extfile usage -out ann.pem");
        foreach (string version in new[] { "1.2", "1.3" })
        {
            string[] arguments = ["-sS", "--tls-max", version, "--cacert", _pki.CaFile, "--cert", _folder.Combine("ann.pem"), "--key", _folder.Combine("ann.key"), $"https://{_server.Endpoint}/version"];
            ToolResult answer = RealTool.Run(RealTool.Require("curl", "curl"), arguments).Succeeded();
            Assert.Contains("\"etcdserver\"", answer.Output, StringComparison.Ordinal);
        }
    }

    public void Dispose()
    {
        _server.Dispose();
        _pki.Dispose();
        _folder.Dispose();
    }

    private void OpenSsl(string arguments) =>
        RealTool.Run(RealTool.Require("openssl", "openssl"), arguments.Split(' '), directory: _folder.Path).Succeeded();
}
