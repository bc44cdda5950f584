using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;

namespace Etcd.Pki.Cluster;

/// <summary>Writes the files that tell members and clients whom to accept.</summary>
/// <remarks><code>
/// client's ca.pem        CA
/// member's ca.pem        CA + peer CA     members call each other's client ports with their peer certificates
/// member's peer-ca.pem   peer CA
/// </code></remarks>
internal static class TrustedFiles
{
    /// <summary>The certificates of those CAs that exist, as PEM.</summary>
    public static string Bundle(params PairPath[] authorities) => string.Concat(authorities
        .Where(static authority => File.Exists(authority.Certificate))
        .Select(static authority =>
            PemItem.Write("CERTIFICATE", CertificateReader.ReadOne(InputFile.ReadText(authority.Certificate)).RawData)));

    public static IEnumerable<SetupAction> WriteForMember(ClusterLayout layout, string member, string main, string peer, bool hasPeerFile)
    {
        SetupAction both = ClusterSetup.EnsureText(layout.MemberTrustFile(member), main + peer, isForced: true);
        return hasPeerFile ? [both, ClusterSetup.EnsureText(layout.PeerTrustFile(member), peer, isForced: true)] : [both];
    }

    public static SetupAction WriteRevocationList(
        ClusterLayout layout, string member, X509Certificate2 ca, PrivateKey key, TimeProvider clock)
    {
        string file = layout.RevocationListFile(member);
        bool exists = File.Exists(file);
        if (new IssueRecords(layout).NewRevocationList(file, ca, key, clock.GetUtcNow()) is not { } list)
            return new SetupAction(file, SetupOutcome.Kept);
        AtomicFile.Write(file, list, AtomicFile.PublicMode);
        return new SetupAction(file, exists ? SetupOutcome.Replaced : SetupOutcome.Created);
    }
}
