using Etcd.TestKit;
using Etcd.TestKit.Processes;
using static Setup.Machines;

namespace Setup;

/// <summary>A cluster under a company's root, with real signers and clients (docs/secure/company-root.md).</summary>
public sealed class CompanyRootTests : IDisposable
{
    private const string NewKey = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    private const string Init = "etcd init --name a --address $NET.1 --dir a", Signed = "--ca-certificate signed.pem,root.pem";
    private const string AsCa = "basicConstraints=critical,CA:true,pathlen:0";

    private const string Curl = "curl -sS --cert a/client/client.pem --key a/client/client-key.pem https://$NET.1:2379/version --cacert";

    private readonly Machines _site = new();

    public void Dispose() => _site.Dispose();

    [Theory]
    [InlineData("openssl")]
    [InlineData("cfssl")]
    [InlineData("vault")]
    public async Task Members_AreVerifiedByTheRootAlone_AfterAJoinARotationAndARestore(string signer)
    {
        using RealVault? vault = signer == "vault" ? await _site.StartVaultAsync() : null;
        string sign = await PrepareAsync(signer);
        await _site.RunAsync($"{Init} $KEY --seal-keys --archive-url $URL --ca-request ca.csr && ! grep -r 'PRIVATE KEY' a && {sign}");
        await _site.InitAsync("a", 1, Signed);
        await _site.RunAsync($"{Join("b", 2)} && cp a/client/ca.pem first.pem");
        await _site.StartAsync("b");
        await _site.UntilVotersAsync(2);
        await RequireVerifiedAsync("root.pem");

        await _site.FailAsync(As("a", "pki rotate"), "--ca-request");
        await _site.RunAsync(As("a", "pki rotate --ca-request ca.csr"));
        await _site.FailAsync(As("a", $"pki rotate {Signed}"), "no given certificate is for the key");
        await _site.FailAsync(As("a", "pki rotate"), "waits for the company");
        await _site.RunAsync($"{sign} && {As("b", $"pki rotate {Signed}")} && {As("a", $"pki rotate {Signed}")}", "is complete");
        await RequireVerifiedAsync("root.pem", "first.pem", "a/client/ca.pem");

        await _site.UntilAsync(As("a", "archive status"), "status   healthy");
        await Task.WhenAll(_site.StopAsync("a"), _site.StopAsync("b"));
        await _site.RunAsync("rm -r a b");
        await _site.InitAsync("a", 1, "--from $URL $KEY");
        await RequireVerifiedAsync("root.pem");
    }

    [Fact]
    public async Task RunningCluster_MovesUnderTheRootAndBack_AndNoOtherCertificateOfItGetsIn()
    {
        await PrepareAsync("openssl");
        await _site.InitAsync("a", 1, "");
        await _site.RunAsync($"cp a/client/ca.pem first.pem; {As("a", "pki rotate --ca-request ca.csr")} && {Sign(AsCa)}");
        await _site.RunAsync(As("a", $"pki rotate {Signed}"), "only after etcdctl pki retire");
        await RequireVerifiedAsync("first.pem");
        await _site.RunAsync(As("a", "pki retire"));
        await RequireVerifiedAsync("root.pem");

        await _site.RunAsync($"openssl req -x509 {NewKey} -subj /CN=root -CA root.pem -CAkey root.key -keyout x.key -out x.pem");
        await _site.FailAsync("curl -sSfk --cert x.pem --key x.key https://$NET.1:2379/version");
        await _site.FailAsync("curl -sSfk --cert x.pem --key x.key https://$NET.1:2380/version");
        await _site.RunAsync(
            $"{As("a", "client add app --prefix /a --out app")} && {As("app", "client renew")} && echo n=$(grep -c BEGIN app/ca.pem)",
            "n=2");

        await _site.RunAsync(As("a", "pki rotate --self-signed --skip-clients"), "have it revoked", "reject the members");
        await _site.FailAsync($"{Curl} root.pem");
    }

    [Fact]
    public async Task UnfitCertificates_AreRejected_AndConstraintsAndAShortLifeAreHonoured()
    {
        await PrepareAsync("openssl");
        await _site.RunAsync($"{Init} --ca-request ca.csr && {Init} --ca-request again.csr");
        await _site.FailAsync(Init, "waits for the company");
        await _site.RunAsync(
            $"openssl req -x509 {NewKey} -subj /CN=mid -CA root.pem -CAkey root.key -keyout m.key -out m.pem -addext {AsCa}");
        (string Signing, string Files, string Error)[] cases =
        [
            (Sign("basicConstraints=CA:false"), Signed, "no right to sign"),
            (Sign($"{AsCa} keyUsage=digitalSignature"), Signed, "no right to sign"),
            (Sign($"{AsCa} extendedKeyUsage=clientAuth"), Signed, "incompatible key usage"),
            (Sign(AsCa, "-subj /CN=other"), Signed, "must keep OU"),
            (Sign(AsCa, "-days -1"), Signed, "has expired"),
            (Sign(AsCa), "--ca-certificate signed.pem", "root is missing"),
            (Sign(AsCa), "--ca-certificate ca.csr", "no readable certificate"),
            (Sign(AsCa, "-CA m.pem -CAkey m.key"), Signed, "unknown authority"),
            (Sign(AsCa, "-CA m.pem -CAkey m.key"), $"{Signed},m.pem", "path length"),
            (Sign($"{AsCa} 'nameConstraints=permitted;IP:192.0.2.0/255.255.255.0'"), Signed, "forbid 127."),
            (Sign($"{AsCa} 'nameConstraints=permitted;dirName:d' '[d]' O=Corp"), Signed, "constraint on subjects"),
        ];
        foreach ((string signing, string files, string error) in cases)
            await _site.RunAsync($"{signing} && ! {Init} {files}", error);

        const string Constraints = "\"nameConstraints=critical,permitted;IP:$NET.1/255.255.255.255,permitted;DNS:example.com\"";
        await _site.RunAsync(Sign($"{AsCa} {Constraints} subjectKeyIdentifier=0102", "-days 2 -outform DER -subj /OU=IT/OU=generation:1"));
        await _site.InitAsync("a", 1, $"{Signed} --other-names etcd.example.com");
        await RequireVerifiedAsync("root.pem", "a/ca/ca.pem");
        await _site.FailAsync("openssl x509 -in a/ssl/server.pem -checkend 172900", "will expire");
        await _site.FailAsync(Join("b", 2), "forbid");

        await _site.RunAsync("sed -i s/etcd.example.com/etcd.test/ a/etcd.yaml");
        await _site.RestartAsync("a");
        await RequireVerifiedAsync("root.pem");
        await _site.FailAsync("openssl x509 -in a/ssl/server.pem -noout -subject | grep CN");
        await _site.FailAsync(As("a", "doctor"), "forbid etcd.test");
    }

    private static string Sign(string extensions, string flags = "") =>
        $"printf '%s\\n' {extensions} >ext && "
        + $"openssl x509 -req -in ca.csr -CA root.pem -CAkey root.key -extfile ext -out signed.pem {flags}";

    /// <summary>Makes <c>root.pem</c>.</summary>
    /// <returns>The command that turns <c>ca.csr</c> into <c>signed.pem</c>.</returns>
    private async Task<string> PrepareAsync(string signer)
    {
        await _site.RunAsync(signer == "vault"
            ? "$VAULT secrets enable -max-lease-ttl=87600h pki && "
                + "$VAULT write -field=certificate pki/root/generate/internal common_name=Root ttl=87600h >root.pem"
            : $"openssl req -x509 {NewKey} -subj /CN=Root -days 3650 -keyout root.key -out root.pem");
        return signer switch
        {
            "vault" => "$VAULT write -field=certificate pki/root/sign-intermediate csr=@ca.csr use_csr_values=true ttl=8760h >signed.pem",
            "cfssl" => """
                echo '{"signing": {"default": {"expiry": "8760h", "usages": ["cert sign", "crl sign", "server auth"],
                  "ca_constraint": {"is_ca": true, "max_path_len_zero": true}}}}' >ca.json &&
                CFSSL sign -ca root.pem -ca-key root.key -config ca.json ca.csr | CFSSLjson -bare signed
                """.Replace("CFSSL", RealTool.Require("cfssl", "golang-cfssl"), StringComparison.Ordinal),
            _ => "openssl x509 -req -in ca.csr -CA root.pem -CAkey root.key -days 365 -copy_extensions copy -out signed.pem",
        };
    }

    /// <summary>With curl, which uses OpenSSL, and with Go's etcdctl at every member.</summary>
    private async Task RequireVerifiedAsync(params string[] trustFiles)
    {
        string go = RealTool.RequireEtcd35("etcdctl");
        foreach (string file in trustFiles)
            await _site.RunAsync($"{Curl} {file} && . a/etcdctl.env && ETCDCTL_CACERT={file} {go} endpoint status --cluster");
    }
}
