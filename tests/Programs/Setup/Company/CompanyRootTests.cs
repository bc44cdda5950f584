using Etcd.TestKit.Processes;
using static Setup.Company.Signer;
using static Setup.Machines;

namespace Setup.Company;

/// <summary>A cluster under a company's root, with real signers and clients (docs/secure/company-root.md).</summary>
public sealed class CompanyRootTests : IDisposable
{
    private const string NewKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    private const string Init = "etcd init --name a --address $NET.1 --dir a", Signed = "--ca-certificate signed.pem,root.pem";
    private const string AsCa = "basicConstraints=critical,CA:true,pathlen:0";

    private const string Curl = "curl -sS --cert a/client/client.pem --key a/client/client-key.pem https://$NET.1:2379/version --cacert";

    private readonly Machines _site = new();

    /// <summary>It keeps the bundle that a running program has loaded.</summary>
    private static string Request => $"cp a/client/ca.pem earlier.pem && {As("a", "pki rotate --ca-request ca.csr")}";

    public void Dispose() => _site.Dispose();

    [Theory]
    [InlineData("openssl")]
    [InlineData("cfssl")]
    [InlineData("vault")]
    [InlineData("microsoft")]
    public async Task Clients_AcceptTheMembers_AfterSetUpRenewalAReissuedRootANewRootAndARestore(string name)
    {
        using RealVault? vault = name == "vault" ? await _site.StartVaultAsync() : null;
        Signer signer = Named(name);
        await _site.RunAsync($"{Init} $KEY --seal-keys --archive-url $URL --ca-request ca.csr && ! grep -r 'PRIVATE KEY' a");
        await _site.RunAsync($"{Call(signer.NewRoot, "root")} && {Call(signer.Sign, "root")}");
        await _site.InitAsync("a", 1, Signed);
        await _site.RequireAcceptedAsync("root.pem", "a/client/ca.pem");

        await _site.FailAsync(As("a", "pki rotate"), "--ca-request");
        await _site.RunAsync(Request);
        await _site.FailAsync(As("a", $"pki rotate {Signed}"), "no given certificate is for the key");
        await _site.FailAsync(As("a", "pki rotate"), "waits for the company");
        await _site.RunAsync($"{Call(signer.Sign, "root")} && {Rotate("root.pem")} && {Rotate("root.pem")}", "is complete");
        await _site.RunAsync(Join("b", 2));
        await _site.StartAsync("b");
        await _site.UntilVotersAsync(2);
        await _site.RequireAcceptedAsync("root.pem", "earlier.pem", "a/client/ca.pem");

        await _site.RunAsync(As("a", "client add app --prefix /a --allow-plain-key"));
        await _site.RunAsync($"{Call(signer.Reissue, "again root")} && {Request} && {Call(signer.Sign, "again")}");
        await _site.FailAsync(Rotate("again.pem --wait=false"), "waiting for client app");
        await _site.RunAsync($"{As("app", "client renew")} && {As("b", "pki rotate")} && awk 1 root.pem again.pem >both.pem");
        // The renewal removes the old CA, and leaves both issues of the root.
        await _site.RunAsync($"{As("app", "client renew")} && echo n=$(grep -c BEGIN app/ca.pem) && {As("a", "client remove app")}", "n=3");
        await _site.RequireAcceptedAsync("root.pem", "again.pem", "both.pem", "earlier.pem");

        await _site.RunAsync($"{Call(signer.NewRoot, "new")} && {Request} && {Call(signer.Sign, "new")}");
        await _site.RunAsync("awk 1 again.pem new.pem >both.pem");
        await _site.FailAsync(Rotate("new.pem"), "only the root \"CN=root\"", "under the new root \"CN=new\"", "OLD-ROOT.pem");
        await _site.RunAsync(Rotate("new.pem,root.pem"), "is complete");
        await _site.RequireAcceptedAsync("new.pem", "both.pem", "earlier.pem", "a/client/ca.pem");

        await _site.UntilAsync(As("a", "archive status"), "status   healthy");
        await Task.WhenAll(_site.StopAsync("a"), _site.StopAsync("b"));
        await _site.RunAsync("rm -r a b");
        await _site.InitAsync("a", 1, "--from $URL $KEY");
        await _site.RequireAcceptedAsync("new.pem", "both.pem", "earlier.pem");
    }

    [Fact]
    public async Task Rotation_ThatWouldCutOffSomeKindsOfClient_StopsAndNamesThem()
    {
        const string Usage = $"{AsCa} keyUsage=keyCertSign";
        await _site.RunAsync($"{Call(OpenSsl.NewRoot, "root")} && {Call(OpenSsl.Reissue, "again root")}");
        await _site.RunAsync($"{Init} --ca-request ca.csr && {Sign(Usage)}");
        await _site.InitAsync("a", 1, Signed);

        await _site.RunAsync($"{Request} && {Sign(AsCa)}");
        await _site.FailAsync(Rotate("root.pem"), "clients on Python 3.13", "has no keyUsage");
        await _site.RunAsync(Rotate("root.pem --skip-clients"));
        Assert.Equal("go curl node java", await _site.FindAcceptingAsync("root.pem"));

        await _site.RunAsync($"{Request} && {Sign($"{Usage} authorityKeyIdentifier=keyid,issuer:always", "-CA again.pem")}");
        await _site.FailAsync(Rotate("again.pem"), "OpenSSL (curl, Python, Node) or Java", "authorityKeyIdentifier");
        await _site.RunAsync(Rotate("again.pem --skip-clients"));
        Assert.Equal("go", await _site.FindAcceptingAsync("root.pem"));
    }

    [Fact]
    public async Task RunningCluster_MovesUnderTheRootAndBack_AndNoOtherCertificateOfItGetsIn()
    {
        await _site.InitAsync("a", 1, "");
        await _site.RunAsync($"{Call(OpenSsl.NewRoot, "root")} && {Request} && {Call(OpenSsl.Sign, "root")} && {Rotate("root.pem")}");
        await _site.RequireAcceptedAsync("earlier.pem", "root.pem");
        await _site.RunAsync($"{As("a", "pki retire")} && {Curl} root.pem && ! {Curl} earlier.pem");

        await _site.RunAsync($"openssl req -x509 {NewKey} -subj /CN=root -CA root.pem -CAkey root-key.pem -keyout x.key -out x.pem");
        await _site.FailAsync("curl -sSfk --cert x.pem --key x.key https://$NET.1:2379/version");
        await _site.FailAsync("curl -sSfk --cert x.pem --key x.key https://$NET.1:2380/version");
        await _site.RunAsync(
            $"{As("a", "client add app --prefix /a --allow-plain-key")} && {As("app", "client renew")} "
                + "&& echo n=$(grep -c BEGIN app/ca.pem)",
            "n=2");

        await _site.RunAsync(As("a", "pki rotate --self-signed --skip-clients"), "have it revoked", "reject the members");
        await _site.FailAsync($"{Curl} root.pem");
    }

    [Fact]
    public async Task UnfitCertificates_AreRejected_AndConstraintsAndAShortLifeAreHonoured()
    {
        await _site.RunAsync(Call(OpenSsl.NewRoot, "root"));
        await _site.RunAsync($"{Init} --ca-request ca.csr && {Init} --ca-request again.csr");
        await _site.FailAsync(Init, "waits for the company");
        await _site.RunAsync(
            $"openssl req -x509 {NewKey} -subj /CN=mid -CA root.pem -CAkey root-key.pem -keyout m.key -out m.pem -addext {AsCa}");
        await _site.RunAsync("openssl req -x509 -newkey rsa:1024 -nodes -subj /CN=weak -keyout weak.key -out weak.pem");
        (string Signing, string Files, string Error)[] cases =
        [
            (Sign("basicConstraints=CA:false"), Signed, "no right to sign"),
            (Sign($"{AsCa} keyUsage=digitalSignature"), Signed, "no right to sign"),
            (Sign($"{AsCa} extendedKeyUsage=clientAuth"), Signed, "incompatible key usage"),
            (Sign($"{AsCa} extendedKeyUsage=anyExtendedKeyUsage"), Signed, "OpenSSL (curl, Python, Node) that trust"),
            (Sign(AsCa, "-subj /"), Signed, "empty subject"),
            (Sign(AsCa, "-CA weak.pem -CAkey weak.key"), $"{Signed},weak.pem", "only 1024 bits"),
            (Sign(AsCa, "-days -1"), Signed, "has expired"),
            (Sign(AsCa), "--ca-certificate signed.pem", "root is missing"),
            (Sign(AsCa), "--ca-certificate ca.csr", "that is the signing request"),
            (Sign(AsCa, "-CA m.pem -CAkey m.key"), Signed, "unknown authority"),
            (Sign(AsCa, "-CA m.pem -CAkey m.key"), $"{Signed},m.pem", "path length"),
            (Sign($"{AsCa} 'nameConstraints=permitted;IP:192.0.2.0/255.255.255.0'"), Signed, "forbid 127."),
            (Sign($"{AsCa} 'nameConstraints=permitted;dirName:d' '[d]' O=Corp"), Signed, "constraint on subjects"),
        ];
        foreach ((string signing, string files, string error) in cases)
            await _site.RunAsync($"{signing} && ! {Init} {files}", error);

        const string Constraints = "\"nameConstraints=critical,permitted;IP:$NET.1/255.255.255.255,permitted;DNS:example.com\"";
        await _site.RunAsync(
            Sign($"{AsCa} {Constraints} subjectKeyIdentifier=0102 keyUsage=keyCertSign", "-days 2 -outform DER -subj /OU=generation:7"));
        await _site.InitAsync("a", 1, $"{Signed},weak.pem --other-names etcd.example.com");
        await _site.RequireAcceptedAsync("root.pem", "a/ca/ca.pem");
        await _site.FailAsync("openssl x509 -in a/ssl/server.pem -checkend 172900", "will expire");
        await _site.FailAsync(Join("b", 2), "forbid");

        await _site.RunAsync("sed -i s/etcd.example.com/etcd.test/ a/etcd.yaml");
        await _site.RestartAsync("a");
        await _site.RequireAcceptedAsync("root.pem");
        await _site.FailAsync("openssl x509 -in a/ssl/server.pem -noout -subject | grep CN");
        await _site.FailAsync(As("a", "doctor"), "forbid etcd.test");
    }

    private static string Sign(string extensions, string flags = "") =>
        $"printf '%s\\n' {extensions} >ext && "
        + $"openssl x509 -req -in ca.csr -CA root.pem -CAkey root-key.pem -extfile ext -out signed.pem {flags}";

    private static string Rotate(string roots) => As("a", $"pki rotate --ca-certificate signed.pem,{roots}");
}
