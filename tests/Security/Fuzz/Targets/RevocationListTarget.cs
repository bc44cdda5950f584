using System.Formats.Asn1;
using Etcd.TestKit;
using Etcd.Tls.Material;

namespace Fuzz.Targets;

/// <summary>What a <c>--client-crl-file</c> may hold.</summary>
internal sealed class RevocationListTarget : FuzzTarget
{
    public RevocationListTarget()
    {
        using var pki = new TestPki();
        byte[] der = File.ReadAllBytes(pki.Revoke("list.crl", "01", "7f", "1122334455667788"));
        Samples = [der, System.Text.Encoding.ASCII.GetBytes(System.Security.Cryptography.PemEncoding.WriteString("X509 CRL", der))];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        try
        {
            RevocationList.Parse(input);
            return true;
        }
        catch (AsnContentException)
        {
            return false;
        }
    }
}
