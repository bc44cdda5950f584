using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Certificates.Verifying;
using Etcd.Cryptography;
using Etcd.Enrollment.Authority;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Managed;
using Etcd.Pki.Rotating;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Adopt;

/// <summary>Finds the CAs that have issued a member's certificates, and their keys.</summary>
internal static class ExistingCas
{
    private const string NameConstraints = "2.5.29.30";
    private const string Unmanaged = "the member runs as it is without being adopted, and reads renewed files by itself";

    /// <param name="given">Key files, or folders with them. The folders of the CA files are searched, too.</param>
    /// <exception cref="BootException">With these CAs alone, somebody who gets in would be cut off; or a key is not there.</exception>
    public static ClusterAuthority Find(ServerOptions options, IReadOnlyList<string> given)
    {
        TransportSecurity[] sides = [options.ClientTls, options.PeerTls];
        X509Certificate2[] issuers = [.. sides.Select(IssuerOf)];
        foreach (TransportSecurity side in sides)
        {
            if (Read(side.Settings.TrustedCaFile).FirstOrDefault(ca => !issuers.Any(issuer => CaReference.IsSameCa(issuer, ca)))
                is { } further)
            {
                throw new BootException(
                    $"{side.Settings.TrustedCaFile} also trusts \"{further.Subject}\", "
                        + "and a managed member trusts only the CAs that issue for it",
                    $"if no client or member has a certificate directly from that CA, remove it from the file. Otherwise {Unmanaged}");
            }
        }
        if (issuers.FirstOrDefault(static ca => ca.Extensions[NameConstraints] is not null) is { } limited)
        {
            throw new BootException(
                $"the CA \"{limited.Subject}\" has name constraints, which the certificates of a managed cluster may break", Unmanaged);
        }
        if (given.FirstOrDefault(static path => !Path.Exists(path)) is { } missing)
            throw new BootException($"--ca-key {missing} does not exist", "name the CA's key file, or the folder that has it");
        string[] places = [.. given.Concat(sides.Select(static side => Path.GetDirectoryName(side.Settings.TrustedCaFile)!)).Distinct()];
        // After a rotation by `pki up`, clients may know only an earlier CA.
        IEnumerable<X509Certificate2> links =
            Read(options.ClientTls.Settings.CertFile).Skip(1).Where(static link => !CompanyChain.IsRoot(link));
        return new ClusterAuthority(new CaSet(WithKey(issuers[0], places), WithKey(issuers[1], places)))
        {
            Bridge = new Bridge(string.Concat(links.Select(ToPem)), Kept: null),
        };
    }

    /// <summary>The certificates in a file, which may have a key as well.</summary>
    public static X509Certificate2[] Read(string file) =>
        CertificateReader.FindAll(InputFile.ReadText(file)) is [_, ..] found ? found : throw new PkiException($"{file} has no certificate");

    public static string ToPem(X509Certificate2 certificate) => PemItem.Write("CERTIFICATE", certificate.RawData);

    /// <summary>The key in a file, which may have certificates as well.</summary>
    public static PrivateKey ReadKey(string file)
    {
        string text = InputFile.ReadText(file);
        int label = Math.Max(text.IndexOf("PRIVATE KEY-----", StringComparison.Ordinal), 0);
        return PrivateKeyReader.Read(text.AsSpan(Math.Max(text.LastIndexOf("-----BEGIN", label, StringComparison.Ordinal), 0)));
    }

    private static X509Certificate2 IssuerOf(TransportSecurity side)
    {
        using X509Certificate2 own = Read(side.Settings.CertFile)[0];
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return Read(side.Settings.TrustedCaFile).OrderByDescending(static ca => ca.End())
            .FirstOrDefault(ca => CertificateSignature.IsSignedBy(own, ca) && ca.IsValidAt(now))
            ?? throw new BootException(
                $"{side.Settings.CertFile} is from \"{own.Issuer}\", which is not a valid CA in {side.Settings.TrustedCaFile}",
                $"if that is an intermediate CA that has issued for everybody, make it the file's only one. Otherwise {Unmanaged}");
    }

    private static Ca WithKey(X509Certificate2 ca, string[] places)
    {
        IEnumerable<string> files =
            places.SelectMany(static place => Directory.Exists(place) ? Directory.GetFiles(place, "*key*") : [place]);
        List<string> unreadable = [];
        foreach (string file in files)
        {
            try
            {
                using PrivateKey key = ReadKey(file);
                if (key.Matches(ca.PublicKey))
                    return Checked(new Ca(ToPem(ca), key.ToPem()));
            }
            catch (PkiException failure)
            {
                unreadable.Add($"; {file} cannot be used: {failure.Message}");
            }
        }
        throw new BootException(
            $"the key of the CA \"{ca.Subject}\" is not in {string.Join(", ", places)}{string.Concat(unreadable)}",
            $"bring it to this machine, without a password, and add --ca-key FILE. If it must stay elsewhere, {Unmanaged}");
    }

    private static Ca Checked(Ca ca)
    {
        try
        {
            return ca.Checked();
        }
        catch (PkiException failure)
        {
            throw new BootException(failure.Message, $"issue the CA's certificate again with CA:true. Otherwise {Unmanaged}");
        }
    }
}
