using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Keys;
using Etcd.Certificates.Reading;
using Etcd.Enrollment;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Pki.Requests;
using Etcd.Pki.Text;
using Etcd.Protocol.Certificates;

namespace Etcd.Kubernetes.Clients;

/// <summary>Does for the Secret of a declared client what <c>etcdctl client add</c> and <c>client renew</c> do for a folder.
/// One caller at a time.</summary>
/// <remarks>A client's other keys end when its Secret is deleted, moves, or is given a key that the cluster does not accept. A Secret that
/// is only empty ends nothing, because Helm and Argo CD empty it whenever they replace it. Nor does one whose key was revoked.</remarks>
internal sealed class ClientSecrets(ManagedMember managed, ReplicatedList list, StatefulSet set, TimeProvider clock, Logger log)
{
    // The names that cert-manager uses, so that a client's pod works with either.
    private const string CertificateKey = "tls.crt", KeyKey = "tls.key", TrustKey = "ca.crt";

    /// <summary>Keys that are not in their Secret yet. Each failed write would otherwise put one more on the list.</summary>
    private readonly Dictionary<ClientRole, string> _unsavedKeys = [];

    /// <summary>Each Secret as this member last saw it filled. Its key is put back after a replace, so keys do not pile up.</summary>
    private readonly Dictionary<ClientRole, KubernetesData> _filled = [];

    /// <summary>Clients whose Secret an earlier round has found to be deleted, and which is not filled yet.</summary>
    private readonly HashSet<ClientRole> _deleted = [];

    private readonly SecretOwners _owners = new(set);
    private string _releaseUid = "";

    /// <param name="declared">The ConfigMap of clients.</param>
    public Task BeginRoundAsync(KubernetesData declared, CancellationToken cancellationToken)
    {
        _releaseUid = declared.Uid;
        return list.RemoveAsync(
            list.Current.Entries.Where(entry => SecretPlace.ClientOf(entry) is { } client && !declared.Values.ContainsKey(client)),
            cancellationToken);
    }

    /// <param name="home">The namespace that has the client's Secret.</param>
    /// <exception cref="KubernetesException">The Secret cannot be read or written, or is another release's.</exception>
    /// <exception cref="PkiException">No certificate is issued at present.</exception>
    public async Task UpdateAsync(IKubernetes home, DeclaredClient declared, ClientRole client, CancellationToken cancellationToken)
    {
        if (managed.Keeper.Authority is not { } authority)
            return; // The keeper reports why.
        string name = declared.SecretOf(set);
        var secret = new Secret(home, name, await home.ReadSecretAsync(name, cancellationToken));
        var place = new SecretPlace(declared.Namespace ?? "", _releaseUid, secret.Data.Uid);
        SecretPlace[] earlier = SecretPlace.Of(client.Client, list.Current);
        bool mayBeForeign = declared.Namespace is not null && !earlier.Contains(place);
        _owners.Check(home, declared, secret.Data, hasForeignKey: mayBeForeign && HasForeignCertificate(secret.Data, authority));
        bool wasDeleted = secret.IsEmpty && earlier.Any(place.ReplacesDeleted);
        if (wasDeleted && _deleted.Add(client))
            return; // The next round shows whether the ConfigMap is created again too.
        // No key is in a Secret that the list does not know, and an earlier place stays listed until its keys have ended.
        if (earlier.Length == 0)
            await list.AddAsync(place.EntryFor(client.Client), cancellationToken);
        _filled[client] = wasDeleted || earlier.Any(each => each.Namespace != place.Namespace)
            ? await IssueAsync(client, secret, endsOtherKeys: true, cancellationToken)
            : await KeepFilledAsync(client, secret, authority, cancellationToken);
        _deleted.Remove(client);
        _unsavedKeys.Remove(client);
        await list.SetAsync(place.EntryFor(client.Client), cancellationToken);
    }

    private async Task<KubernetesData> KeepFilledAsync(
        ClientRole client, Secret secret, ClusterAuthority authority, CancellationToken cancellationToken)
    {
        KubernetesData data = secret.Data, last = _filled.GetValueOrDefault(client, data);
        KubernetesData source = secret.IsEmpty && last.Uid == data.Uid ? last : data;
        using X509Certificate2? present = ReadAccepted(source, client, authority);
        if (present is null)
            return await IssueAsync(client, secret, endsOtherKeys: !secret.IsEmpty && !IsRevoked(client, data[KeyKey]), cancellationToken);
        bool lacksOwner = secret.Home.Namespace != set.Kubernetes!.Namespace && data[SecretOwners.Key].Length == 0;
        if (!secret.IsEmpty && !lacksOwner && !IsDue(present, authority) && data[TrustKey] == authority.ClientBundle)
        {
            managed.Services.Clients.NoteStored(present);
            return data;
        }
        CertificateResponse renewed = await managed.Services.Clients.RenewAsync(present, cancellationToken);
        KubernetesData filled = await WriteAsync(secret, source[KeyKey], renewed, cancellationToken);
        log.Info("renewed the certificate of a client", ("secret", secret.Name));
        return filled;
    }

    private async Task<KubernetesData> IssueAsync(ClientRole client, Secret secret, bool endsOtherKeys, CancellationToken cancellationToken)
    {
        string key = _unsavedKeys.GetValueOrDefault(client) is { } unsaved && !IsRevoked(client, unsaved) ? unsaved : NewKey(client);
        CertificateResponse issued =
            await managed.Services.Clients.IssueAsync(RequestFor(client, key), Asker.Cluster, from: null, cancellationToken);
        if (endsOtherKeys)
        {
            using X509Certificate2 certificate = CertificateReader.ReadOne(issued.Certificate);
            await managed.Services.Clients.EndOtherKeysAsync(certificate, cancellationToken);
        }
        KubernetesData filled = await WriteAsync(secret, key, issued, cancellationToken);
        log.Info("issued the certificate of a client", ("secret", secret.Name), ("earlier-keys", endsOtherKeys ? "revoked" : "kept"));
        return filled;
    }

    private async Task<KubernetesData> WriteAsync(
        Secret secret, string key, CertificateResponse issued, CancellationToken cancellationToken)
    {
        var files = new Dictionary<string, string>
        {
            [CertificateKey] = issued.Certificate,
            [KeyKey] = key,
            [TrustKey] = issued.Trusted,
            [SecretOwners.Key] = _owners.ValueIn(secret.Home),
        };
        KubernetesData filled = secret.Data with { Values = files };
        await secret.Home.UpdateSecretAsync(secret.Name, filled, cancellationToken);
        return filled;
    }

    private static bool HasForeignCertificate(KubernetesData secret, ClusterAuthority authority)
    {
        try
        {
            using X509Certificate2 certificate = CertificateReader.ReadOne(secret[CertificateKey]);
            return !authority.Trusted.Any(cas => cas.Client.HasIssued(certificate));
        }
        catch (PkiException)
        {
            return false;
        }
    }

    private static IssueRequest RequestFor(ClientRole client, string keyPem)
    {
        using PrivateKey key = PrivateKeyReader.Read(keyPem);
        return new IssueRequest
        {
            Name = client.Client,
            Csr = CsrBuilder.Create(new RequestSpec { CommonName = client.Client }, key, PkiLog.Silent),
        };
    }

    private bool IsRevoked(ClientRole client, string keyPem)
    {
        try
        {
            using PrivateKey key = PrivateKeyReader.Read(keyPem);
            string name = IssuedList.NameOf(PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _));
            return list.Current.IsRevoked(Holder.Client(client.Client, client.Generation), name);
        }
        catch (PkiException)
        {
            return false;
        }
    }

    private string NewKey(ClientRole client)
    {
        using PrivateKey key = PrivateKey.Generate(CaSet.TypeOf(managed.Keeper.Authority!.SignerOf(EtcdRole.Client)));
        return _unsavedKeys[client] = key.ToPkcs8Pem();
    }

    private bool IsDue(X509Certificate2 certificate, ClusterAuthority authority) =>
        clock.GetUtcNow() >= RenewalTime.Of(certificate)
        || !authority.ForRenewalOf(certificate).SignerOf(EtcdRole.Client).HasIssued(certificate);

    /// <summary>No handshake has verified it, and whoever may write the Secret must not get another client's certificate.</summary>
    /// <returns>Null unless the Secret has a certificate that the cluster accepts for this client, with its key.</returns>
    private X509Certificate2? ReadAccepted(KubernetesData secret, ClientRole client, ClusterAuthority authority)
    {
        try
        {
            using PrivateKey key = PrivateKeyReader.Read(secret[KeyKey]);
            X509Certificate2 certificate = CertificateReader.ReadOne(secret[CertificateKey]);
            return Holder.Of(certificate) == Holder.Client(client.Client, client.Generation) && key.Matches(certificate.PublicKey)
                && authority.Trusted.Any(cas => cas.Client.HasIssued(certificate)) && managed.Gate.WhyRejected(certificate) is null
                ? certificate
                : null;
        }
        catch (PkiException)
        {
            return null;
        }
    }

    private sealed record Secret(IKubernetes Home, string Name, KubernetesData Data)
    {
        public bool IsEmpty => Data[KeyKey].Length == 0;
    }
}
