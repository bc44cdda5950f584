using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Pki.Requests;
using Etcd.Pki.Rotating;
using Etcd.Pki.Signing;
using Etcd.Pki.Text;

namespace Etcd.Pki.Cluster;

/// <summary>Keeps certificate and key pairs in shape: makes what is missing, renews what is near its end or no longer fits,
/// leaves the rest alone. A key that is there is used again; a new one is made only on request.
/// Under a CA of ML-DSA, it has that CA's type.</summary>
/// <remarks>Owns the authority's certificate and key.</remarks>
internal sealed class PairIssuer : IDisposable
{
    private readonly X509Certificate2 _ca;
    private readonly LocalSigner _signer;
    private readonly KeySpec _newKey;
    private readonly TimeSpan _renewBefore;
    private readonly TimeProvider _clock;
    private readonly PkiLog _log;

    public PairIssuer(
        X509Certificate2 ca, PrivateKey caKey, TimeSpan life, TimeSpan renewBefore, KeySpec newKey, TimeProvider clock, PkiLog log)
    {
        _ca = ca;
        _signer = new LocalSigner(ca, caKey, ClusterProfiles.Policy(life), clock, log);
        _newKey = KeySpec.Of(ca.PublicKey) is { } own && own.IsMlDsa() ? own : newKey;
        _renewBefore = renewBefore;
        _clock = clock;
        _log = log;
    }

    /// <summary>Server certificates carry those that lead to this authority.</summary>
    public string CrossSigned { get; init; } = "";

    /// <summary>Makes sure that a pair exists, is from this authority, covers the hosts and lives long enough.</summary>
    /// <param name="whyNewKey">The reason for replacing the key; null keeps it.</param>
    /// <exception cref="PkiException">A file cannot be read or written, or a key is there that cannot be used.</exception>
    public SetupAction Ensure(PairPath path, EtcdRole role, string commonName, IReadOnlyList<string> hosts, string? whyNewKey = null)
    {
        bool hadCertificate = File.Exists(path.Certificate);
        string? reason = whyNewKey ?? WhyRenew(path, role, commonName, hosts);
        string chain = role == EtcdRole.Server ? CrossCertificates.ChainOf(_ca, CrossSigned, _clock.GetUtcNow()) : "";
        if (reason is null)
            return EnsureChain(path, chain) ?? new SetupAction(path.Certificate, SetupOutcome.Kept, LifeLeft(path));
        using PrivateKey key = ObtainKey(path, role, isReplaced: whyNewKey is not null);
        var request = new RequestSpec { CommonName = commonName, Names = [new RequestName { Organization = "etcd" }], Hosts = hosts };
        string csr = CsrBuilder.Create(request, key, PkiLog.Silent);
        string certificate = _signer.Sign(new SignRequest(csr) { Profile = ClusterProfiles.NameOf(role) });
        AtomicFile.Write(path.Certificate, Encoding.ASCII.GetBytes(certificate + chain), AtomicFile.PublicMode);
        return hadCertificate
            ? new SetupAction(path.Certificate, SetupOutcome.Renewed, reason)
            : new SetupAction(path.Certificate, SetupOutcome.Created);
    }

    /// <summary>As <see cref="Renew"/>, in a rotation. A change to or from ML-DSA also replaces the key.</summary>
    public SetupAction Move(PairPath path, EtcdRole role)
    {
        using X509Certificate2 certificate = ReadLeaf(path.Certificate);
        KeySpec? present = KeySpec.Of(certificate.PublicKey);
        bool needsKey = present != _newKey && (present.IsMlDsa() || _newKey.IsMlDsa());
        return Renew(path, role, needsKey ? $"with a new key of the type {KeyTypes.NameOf(_newKey)}" : null);
    }

    /// <summary>As <see cref="Ensure"/>, for the names that the certificate has.</summary>
    public SetupAction Renew(PairPath path, EtcdRole role, string? whyNewKey = null)
    {
        using X509Certificate2 certificate = ReadLeaf(path.Certificate);
        string commonName = SubjectName.FromDer(certificate.SubjectName).CommonName;
        return Ensure(path, role, commonName, [.. AlternativeNames.Of(certificate).ToHosts()], whyNewKey);
    }

    /// <summary>Replaces what follows the certificate in its file.</summary>
    /// <returns>Null if it is that already.</returns>
    public static SetupAction? EnsureChain(PairPath path, string chain)
    {
        (string leaf, string present) = CrossCertificates.Split(InputFile.ReadText(path.Certificate));
        if (present == chain)
            return null;
        AtomicFile.Write(path.Certificate, Encoding.ASCII.GetBytes(leaf + chain), AtomicFile.PublicMode);
        return new SetupAction(path.Certificate, SetupOutcome.Replaced, "the cross-signed CAs have changed");
    }

    /// <exception cref="PkiException">The file does not begin with a certificate.</exception>
    public static X509Certificate2 ReadLeaf(string file) =>
        CertificateReader.ReadOne(CrossCertificates.Split(InputFile.ReadText(file)).Leaf);

    public void Dispose() => _signer.Dispose();

    private PrivateKey ObtainKey(PairPath path, EtcdRole role, bool isReplaced)
    {
        if (File.Exists(path.Key) && !isReplaced)
        {
            string text = InputFile.ReadText(path.Key);
            PlainKey.Require(text, path.Key);
            try
            {
                return PrivateKeyReader.Read(text);
            }
            catch (PkiException error)
            {
                throw new PkiException($"{path.Key}: {error.Message}", "this key cannot be used: repair it, or say --force to replace it");
            }
        }
        using IDisposable busy = _log.ShowBusy($"generating key: {_newKey.Algorithm}-{_newKey.Bits}");
        PrivateKey key = PrivateKey.Generate(_newKey);
        string pem = role == EtcdRole.Client ? key.ToPkcs8Pem() : key.ToPem();
        AtomicFile.WriteNew(path.Key, Encoding.ASCII.GetBytes(pem), AtomicFile.KeyMode, isReplaced);
        return key;
    }

    // Null if the certificate can stay; of several reasons, the most important one.
    private string? WhyRenew(PairPath path, EtcdRole role, string commonName, IReadOnlyList<string> hosts)
    {
        if (!File.Exists(path.Certificate))
            return "missing";
        using X509Certificate2? certificate = TryRead(path.Certificate);
        if (certificate is null)
            return "unreadable";
        DateTime now = _clock.GetUtcNow().UtcDateTime;
        if (certificate.NotAfter.ToUniversalTime() - now < _renewBefore)
            return certificate.NotAfter.ToUniversalTime() < now ? "expired" : $"expires on {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}";
        if (!CertificateSignature.IsSignedBy(certificate, _ca))
            return "issued by another authority";
        if (!KeyMatches(path, certificate))
            return "does not fit its key";
        if (CertificateUsage.Missing(certificate, role) is { Count: > 0 } missing)
            return $"lacks the usage {string.Join(" and ", missing)}";
        if (SubjectName.FromDer(certificate.SubjectName).CommonName != commonName)
            return $"is not for {commonName}";
        AlternativeNames wanted = AlternativeNames.FromHosts(hosts);
        AlternativeNames present = AlternativeNames.Of(certificate);
        string[] absent = [.. wanted.ToHosts().Except(present.ToHosts(), StringComparer.OrdinalIgnoreCase)];
        string[] extra = [.. present.ToHosts().Except(wanted.ToHosts(), StringComparer.OrdinalIgnoreCase)];
        return absent.Length > 0 ? $"lacks the name {string.Join(", ", absent)}"
            : extra.Length > 0 ? $"names {string.Join(", ", extra)}, which it should not" : null;
    }

    private static bool KeyMatches(PairPath path, X509Certificate2 certificate)
    {
        try
        {
            using PrivateKey key = PrivateKeyReader.Read(InputFile.ReadText(path.Key));
            return key.Matches(certificate.PublicKey);
        }
        catch (PkiException)
        {
            return false;
        }
    }

    private static X509Certificate2? TryRead(string path)
    {
        try
        {
            return ReadLeaf(path);
        }
        catch (PkiException)
        {
            return null;
        }
    }

    private string LifeLeft(PairPath path)
    {
        using X509Certificate2? certificate = TryRead(path.Certificate);
        return certificate is null ? "" : $"good until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}";
    }
}
