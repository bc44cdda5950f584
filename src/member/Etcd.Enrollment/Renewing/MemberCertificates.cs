using Etcd.Certificates.Errors;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;

namespace Etcd.Enrollment.Renewing;

/// <summary>The files on a member's machine that follow from the CAs: its certificates, root's, and the bundles of trusted CAs.</summary>
/// <param name="TrustFile">Of <c>--trusted-ca-file</c>.</param>
/// <param name="PeerTrustFile">Of <c>--peer-trusted-ca-file</c>.</param>
public sealed record MemberCertificates(ManagedPair Server, ManagedPair Peer, string TrustFile, string PeerTrustFile)
{
    /// <summary>Has root's certificate, key and <c>ca.pem</c>; null if this machine has none.</summary>
    public string? OperatorFolder { get; init; }

    public IReadOnlyList<ManagedPair> Pairs => RootPath is not { } root ? [Server, Peer] :
    [
        Server, Peer,
        new(EtcdRole.Client, root.Certificate, Files.Protection.Seals ? root.SealedKey : root.Key, "root", []) { Files = Files },
    ];

    /// <summary>The successor of a peer key that was once stored in plain text, or is of another type than the next CA. It is on the
    /// cluster's list before it is used, because the other members would reject it.</summary>
    internal string NextPeerKeyFile => Peer.NextKeyFile;

    internal PairPath? RootPath => OperatorFolder is null ? null : new PairPath(Path.Combine(OperatorFolder, "client"));

    internal ManagedFiles Files
    {
        get => Peer.Files;
        init => (Server, Peer) = (Server with { Files = value }, Peer with { Files = value });
    }

    /// <summary>Where <c>pki up</c> puts them.</summary>
    public static MemberCertificates InLayout(
        ClusterLayout layout, string name, IReadOnlyList<string> serverHosts, IReadOnlyList<string> peerHosts) =>
        new(Pair(EtcdRole.Server, layout.Server(name), name, serverHosts), Pair(EtcdRole.Peer, layout.Peer(name), name, peerHosts),
            layout.MemberTrustFile(name), layout.PeerTrustFile(name))
        {
            OperatorFolder = layout.ClientFolder,
        };

    /// <summary>Writes what is missing, due or out of date. A file that fails does not keep the others from being written.</summary>
    /// <param name="memberId">0 if it is not known yet.</param>
    /// <param name="written">Gets each file that was written, and the reason.</param>
    /// <exception cref="PkiException">The first failure.</exception>
    public void Ensure(CertificateIssuer issuer, ulong memberId, Action<string, string>? written = null)
    {
        PkiException? failure = null;
        EnsureBundle(TrustFile, issuer.Authority.MemberBundle);
        EnsureBundle(PeerTrustFile, issuer.Authority.PeerBundle);
        if (OperatorFolder is not null)
            EnsureBundle(Path.Combine(OperatorFolder, "ca.pem"), issuer.Authority.ClientBundle);
        foreach (ManagedPair pair in Pairs)
            Attempt(pair.CertificateFile, () => pair.Ensure(issuer, memberId));
        if (failure is not null)
            throw failure;

        void EnsureBundle(string file, string text) =>
            Attempt(file, () => Files.WritePublic(file, text) ? "the trusted CAs have changed" : null);

        void Attempt(string file, Func<string?> ensure)
        {
            try
            {
                if (ensure() is { } reason)
                    written?.Invoke(file, reason);
            }
            catch (PkiException error)
            {
                failure ??= error;
            }
        }
    }

    private static ManagedPair Pair(EtcdRole role, PairPath path, string name, IReadOnlyList<string> hosts) =>
        new(role, path.Certificate, path.Key, name, hosts);
}
