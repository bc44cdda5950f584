using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;

namespace Etcd.Enrollment.Authority;

/// <summary>The certificates that lead from the key of the clients' CA to a company's root (docs/adr/0092-under-a-companys-root.md).
/// </summary>
/// <remarks>Members send it to clients, and never trust it themselves.</remarks>
/// <param name="Pem">The company's certificate for that key comes first, and the root last.</param>
public sealed record CompanyChain(string Pem)
{
    /// <summary>What a server sends after its own certificate.</summary>
    public string Intermediates => string.Concat(Blocks[..^1]);

    public string Root => Blocks[^1];

    /// <summary>When the first of its certificates expires.</summary>
    public DateTimeOffset End => Certificates.Min(static link => link.End());

    /// <summary>When a third of its life is left.</summary>
    internal DateTimeOffset RenewalDue => End - ((End - Certificates[0].Start()) / 3);

    internal IReadOnlyList<X509Certificate2> Certificates => CertificateReader.ReadAll(Pem);

    internal bool HasNameConstraints => Certificates.Any(static link => link.Extensions[NameConstraints.Oid] is not null);

    private string[] Blocks => [.. PemItem.ReadAll(Pem).Select(static block => PemItem.Write(block.Label, block.Bytes))];

    /// <summary>The hosts that its name constraints forbid. A client rejects a certificate that has even one of them.</summary>
    internal string[] FindForbidden(Ca ca, IEnumerable<string> hosts)
    {
        if (!HasNameConstraints)
            return [];
        (X509Certificate2[] chain, DateTimeOffset end) = ([.. Certificates], End);
        return [.. hosts.Where(host => new ChainTrial(ca, chain[0], chain[..^1], end, host).FindPath([chain[^1]]) is [])];
    }

    /// <summary>Whether it names itself as its issuer. No client checks the signature of a root.</summary>
    internal static bool IsRoot(X509Certificate2 certificate) => CaReference.ToIssuerOf(certificate).Fits(CaReference.To(certificate));
}
