using System.Numerics;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Names;
using Etcd.Certificates.Reading;
using Etcd.Cryptography;
using Etcd.Pki.Revocation;

namespace Etcd.Pki.Cluster;

/// <summary>Which certificates each member has had, and which are revoked: PEM bundles in the CA's folder.</summary>
/// <remarks>A certificate stays valid after it is renewed, so removing a member has to revoke all of its certificates.</remarks>
internal sealed class IssueRecords(ClusterLayout layout)
{
    // No member can have this name.
    private const string FirstClient = "client";

    /// <summary>Members that have a record, also if their folders were deleted.</summary>
    public IEnumerable<string> Members => !Directory.Exists(layout.IssuedFolder) ? [] : Directory.GetFiles(layout.IssuedFolder, "*.pem")
        .Select(static file => Path.GetFileNameWithoutExtension(file))
        .Where(static name => name != FirstClient);

    /// <summary>Adds the certificates that are in the folders of the members and of the first client.</summary>
    public void Update()
    {
        foreach (string member in layout.FindMembers())
            Add(FileOf(member), [.. LeafOf(layout.Server(member)), .. LeafOf(layout.Peer(member))]);
        Add(FileOf(FirstClient), TryRead(layout.Client.Certificate));
    }

    /// <summary>The common name that the key in <c>client/</c> was certified for; null if there is none.</summary>
    public string? FirstClientName() => TryRead(layout.Client.Certificate).Concat(TryRead(FileOf(FirstClient)).Reverse())
        .Select(static certificate => SubjectName.FromDer(certificate.SubjectName).CommonName)
        .FirstOrDefault();

    public void Revoke(string member)
    {
        Add(layout.RevokedFile, Read(FileOf(member)));
        File.Delete(FileOf(member));
    }

    public bool IsRevoked(PairPath pair) => TryRead(pair.Certificate).Intersect(Read(layout.RevokedFile)).Any();

    /// <summary>A removed machine has this key, so it must not be certified again.</summary>
    public bool HasRevokedKey(PairPath pair)
    {
        IReadOnlyList<X509Certificate2> revoked = Read(layout.RevokedFile);
        if (revoked.Count == 0 || !File.Exists(pair.Key))
            return false;
        using PrivateKey? key = Try(() => PrivateKeyReader.Read(InputFile.ReadText(pair.Key)));
        return key is not null && revoked.Any(certificate => key.Matches(certificate.PublicKey));
    }

    /// <summary>One list for both CAs: etcd compares serial numbers only. DER, which every release of Go's etcd reads.</summary>
    /// <returns>Null if <paramref name="file"/> lists every revoked certificate already.</returns>
    public byte[]? NewRevocationList(string file, X509Certificate2 ca, PrivateKey key, DateTimeOffset now)
    {
        BigInteger[] serials = [.. Read(layout.RevokedFile)
            .Select(static certificate => new BigInteger(certificate.SerialNumberBytes.Span, isUnsigned: true, isBigEndian: true))];
        // Serial numbers are long and random, so finding their bytes means that they are listed.
        if (File.Exists(file) && InputFile.Read(file) is { Length: > 0 } list
            && serials.All(serial => list.AsSpan().IndexOf(serial.ToByteArray(isUnsigned: true, isBigEndian: true)) >= 0))
        {
            return null;
        }
        return CrlBuilder.Build(
            ca, key, serials.Select(serial => new RevokedCertificate(serial, now)), now, new DateTimeOffset(ca.NotAfter));
    }

    /// <summary>Without the cross-signed CAs after it: all members have those, and revoking them would cut off everybody.</summary>
    private static IEnumerable<X509Certificate2> LeafOf(PairPath pair) => TryRead(pair.Certificate).Take(1);

    private string FileOf(string name) => Path.Combine(layout.IssuedFolder, name + ".pem");

    private static void Add(string file, IEnumerable<X509Certificate2> certificates)
    {
        IReadOnlyList<X509Certificate2> known = Read(file);
        X509Certificate2[] all = [.. known.Union(certificates)];
        if (all.Length == known.Count)
            return;
        ClusterSetup.CreateFolder(Path.GetDirectoryName(file)!);
        string pem = string.Concat(all.Select(static certificate => PemItem.Write("CERTIFICATE", certificate.RawData)));
        AtomicFile.Write(file, Encoding.ASCII.GetBytes(pem), AtomicFile.PublicMode);
    }

    /// <exception cref="PkiException">The record is damaged: going on would forget a revocation.</exception>
    private static IReadOnlyList<X509Certificate2> Read(string file) => !File.Exists(file) ? [] :
        Try(() => CertificateReader.ReadAll(InputFile.ReadText(file)))
            ?? throw new PkiException($"{file} cannot be read as a list of certificates", "restore it from a backup of the folder");

    private static IReadOnlyList<X509Certificate2> TryRead(string file) =>
        Try(() => CertificateReader.ReadAll(InputFile.ReadText(file))) ?? [];

    private static T? Try<T>(Func<T> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (PkiException)
        {
            return null;
        }
    }
}
