using Etcd.TestKit;

namespace Setup.Company;

/// <summary>A company's CA, as shell commands. A root's certificate is <c>NAME.pem</c>.</summary>
/// <param name="NewRoot">Makes the root <c>$1</c>.</param>
/// <param name="Reissue">Makes the root <c>$1</c> with the name and key of <c>$2</c>.</param>
/// <param name="Sign">Turns <c>ca.csr</c> into <c>signed.pem</c>, under the root <c>$1</c>.</param>
internal sealed record Signer(string NewRoot, string Reissue, string Sign)
{
    private const string AsRoot = "-addext keyUsage=critical,keyCertSign,cRLSign -out $1.pem";
    private const string Copy = "openssl x509 -req -in ca.csr -CA $1.pem -CAkey $1-key.pem -days 365 -copy_extensions copy -out signed.pem";

    public static Signer OpenSsl { get; } = new(
        $"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $1-key.pem -subj /CN=$1 -days 1000 {AsRoot}",
        $"cp $2-key.pem $1-key.pem && openssl req -x509 -new -key $1-key.pem -subj /CN=$2 -days 5000 {AsRoot}",
        Copy);

    public static Signer Named(string name) => name switch
    {
        "cfssl" => Cfssl(RealTool.Require("cfssl", "golang-cfssl")),
        // After the set-up, it gives each certificate one and the same subject.
        "vault" => new(
            "{ $VAULT secrets list | grep -q pki/ || $VAULT secrets enable -max-lease-ttl=87600h pki; } && $VAULT write -field=certificate "
                + "pki/root/generate/internal common_name=$1 issuer_name=$1 key_name=$1 key_type=ec ttl=24000h >$1.pem",
            "$VAULT write -field=certificate pki/root/generate/existing common_name=$2 issuer_name=$1 key_ref=$2 ttl=80000h >$1.pem",
            "subject=$([ -e a/etcd.yaml ] && echo common_name=etcd || echo use_csr_values=true) && "
                + "$VAULT write -field=certificate pki/issuer/$1/sign-intermediate csr=@ca.csr $subject ttl=8760h >signed.pem"),
        // Like Microsoft's CA, it drops serialNumber, orders and encodes the rest anew, and returns PKCS#7 under the wrong label.
        "microsoft" => OpenSsl with
        {
            Sign = $"""
                kept=$(openssl req -in ca.csr -noout -subject -nameopt sep_multiline | sed -nE 's,^ +((O|OU|CN)=),/\1,p')
                {Copy} -subj "/DC=example$(echo "$kept" | sort | tr -d '\n')" &&
                mv signed.pem one.pem &&
                openssl crl2pkcs7 -nocrl -certfile one.pem | sed 's/ PKCS7-/ CERTIFICATE-/; s/$/\r/' >signed.pem
                """,
        },
        _ => OpenSsl,
    };

    /// <summary>A command line that runs one of the commands.</summary>
    public static string Call(string command, string arguments) => $"(set -- {arguments}; {command})";

    private static Signer Cfssl(string cfssl) => new(
        $$"""echo "{\"CN\": \"$1\"}" | {{cfssl}} gencert -initca - | {{cfssl}}json -bare $1""",
        $"cp $2-key.pem $1-key.pem && {cfssl} gencert -renewca -ca $2.pem -ca-key $2-key.pem | {cfssl}json -bare $1",
        $$$$$"""
        echo '{"signing": {"default": {"expiry": "8760h", "usages": ["cert sign", "crl sign", "server auth"],
          "ca_constraint": {"is_ca": true, "max_path_len_zero": true}}}}' >ca.json &&
        {{{{{cfssl}}}}} sign -ca $1.pem -ca-key $1-key.pem -config ca.json ca.csr | {{{{{cfssl}}}}}json -bare signed
        """);
}
