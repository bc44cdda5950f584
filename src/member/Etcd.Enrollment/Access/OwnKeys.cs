using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Access;

/// <summary>The keys that a member certifies for itself, as the list names them.</summary>
/// <param name="Root">Null if its machine has no certificate of root with its id.</param>
internal sealed record OwnKeys(ulong MemberId, string Peer, string Server, string? Root)
{
    /// <summary>Of <see cref="MemberCertificates.NextPeerKeyFile"/>; null if there is none.</summary>
    public string? NextPeer { get; private init; }

    public ListEntry MemberEntry =>
        new(IssuedList.OwnerOf(Holder.Member("", MemberId)), $"{Peer}+{Server}{(NextPeer is null ? "" : "+")}{NextPeer}");

    public IEnumerable<ListEntry> Entries =>
    [
        MemberEntry,
        .. Root is null ? [] : new[] { new ListEntry(IssuedList.OwnerOf(Holder.Operator(MemberId)), Root) },
    ];

    /// <summary>Null while the id is not known, or a certificate is missing.</summary>
    public static OwnKeys? Of(MemberCertificates files, ulong memberId)
    {
        using X509Certificate2? peer = files.Peer.ReadCertificate(), server = files.Server.ReadCertificate();
        using X509Certificate2? root = files.OperatorFolder is null ? null : files.Pairs[^1].ReadCertificate();
        return memberId == 0 || peer is null || server is null ? null : new OwnKeys(
            memberId, IssuedList.NameOf(peer.PublicKey), IssuedList.NameOf(server.PublicKey),
            root is not null && Holder.Of(root) == Holder.Operator(memberId) ? IssuedList.NameOf(root.PublicKey) : null)
        {
            NextPeer = ReadNextPeer(files),
        };
    }

    public bool Has(Credential shown) =>
        shown.Holder.MemberId == MemberId && (shown.Key == Peer || shown.Key == Server || shown.Key == Root);

    private static string? ReadNextPeer(MemberCertificates files)
    {
        try
        {
            using PrivateKey? key = files.Files.Exists(files.NextPeerKeyFile) ? files.Files.ReadKey(files.NextPeerKeyFile) : null;
            return key is null ? null : IssuedList.NameOf(PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _));
        }
        catch (PkiException)
        {
            return null; // The status of the encryption reports the file.
        }
    }
}
