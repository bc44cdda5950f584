using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Inspection;
using Etcd.Pki.Keys;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;

namespace Etcd.Kubernetes.Clients;

/// <summary>Does for the Secret of a declared client what <c>etcdctl client add</c> and <c>client renew</c> do for a folder.
/// One caller at a time.</summary>
/// <remarks>A client's other keys end when its Secret is deleted, or is given a key that the cluster does not accept. A Secret that is
/// only empty ends nothing, because Helm and Argo CD empty it whenever they replace it.</remarks>
internal sealed class ClientSecrets(ManagedMember managed, StatefulSet set, TimeProvider clock, Logger log)
{
    // The names that cert-manager uses, so that a client's pod works with either.
    private const string CertificateKey = "tls.crt", KeyKey = "tls.key", TrustKey = "ca.crt";

    /// <summary>Keys that are not in their Secret yet. Each failed write would otherwise put one more on the list.</summary>
    private readonly Dictionary<ClientRole, string> _unsavedKeys = [];

    /// <summary>Each Secret as this member last saw it filled. Its key is put back after a replace, so keys do not pile up.</summary>
    private readonly Dictionary<ClientRole, KubernetesData> _filled = [];

    /// <summary>Clients whose Secret was deleted and is not filled yet.</summary>
    private readonly HashSet<ClientRole> _deleted = [];

    private string _releaseUid = "";

    /// <summary>Forgets the Secrets if the whole release was created again: their deletion then says nothing about a key.</summary>
    /// <param name="releaseUid">Of the ConfigMap of clients.</param>
    public void BeginRound(string releaseUid)
    {
        if (releaseUid == _releaseUid)
            return;
        _releaseUid = releaseUid;
        _filled.Clear();
        _deleted.Clear();
    }

    /// <param name="home">The namespace that has the client's Secret.</param>
    /// <exception cref="KubernetesException">The Secret cannot be read or written.</exception>
    /// <exception cref="PkiException">No certificate is issued at present.</exception>
    public async Task UpdateAsync(IKubernetes home, ClientRole client, CancellationToken cancellationToken)
    {
        if (managed.Keeper.Authority is not { } authority)
            return; // The keeper reports why.
        KubernetesData secret = await ReadAsync(home, client, cancellationToken);
        bool isEmpty = secret[KeyKey].Length == 0;
        KubernetesData last = _filled.GetValueOrDefault(client, secret);
        if (isEmpty && last.Uid != secret.Uid && _deleted.Add(client))
            return; // The next round shows whether the ConfigMap is created again too.
        KubernetesData source = isEmpty && !_deleted.Contains(client) ? last : secret;
        using X509Certificate2? present = ReadAccepted(source, client, authority);
        if (present is null)
        {
            secret = await IssueAsync(home, client, secret, endsOtherKeys: !isEmpty || _deleted.Contains(client), cancellationToken);
        }
        else if (isEmpty || IsDue(present, authority) || secret[TrustKey] != authority.ClientBundle)
        {
            CertificateResponse renewed = await managed.Services.Clients.RenewAsync(present, cancellationToken);
            secret = await WriteAsync(home, client, secret, source[KeyKey], renewed, cancellationToken);
            log.Info("renewed the certificate of a client", ("secret", NameOf(client)));
        }
        else
        {
            managed.Services.Clients.NoteStored(present);
        }
        _filled[client] = secret;
        _deleted.Remove(client);
        _unsavedKeys.Remove(client);
    }

    private string NameOf(ClientRole client) => $"{set.Name}-client-{client.Client}";

    private async Task<KubernetesData> ReadAsync(IKubernetes home, ClientRole client, CancellationToken cancellationToken)
    {
        try
        {
            return await home.ReadSecretAsync(NameOf(client), cancellationToken);
        }
        catch (KubernetesException missing) when (missing.IsMissing)
        {
            _deleted.Add(client);
            throw;
        }
    }

    private async Task<KubernetesData> IssueAsync(
        IKubernetes home, ClientRole client, KubernetesData secret, bool endsOtherKeys, CancellationToken cancellationToken)
    {
        string key = _unsavedKeys.GetValueOrDefault(client) ?? NewKey(client);
        CertificateResponse issued = await managed.Services.Clients.IssueAsync(RequestFor(client, key), from: null, cancellationToken);
        if (endsOtherKeys)
        {
            using X509Certificate2 certificate = CertificateReader.ReadOne(issued.Certificate);
            await managed.Services.Clients.EndOtherKeysAsync(certificate, cancellationToken);
        }
        KubernetesData filled = await WriteAsync(home, client, secret, key, issued, cancellationToken);
        log.Info("issued the certificate of a client", ("secret", NameOf(client)), ("earlier-keys", endsOtherKeys ? "revoked" : "kept"));
        return filled;
    }

    private async Task<KubernetesData> WriteAsync(
        IKubernetes home, ClientRole client, KubernetesData secret, string key, CertificateResponse issued,
        CancellationToken cancellationToken)
    {
        var files = new Dictionary<string, string> { [CertificateKey] = issued.Certificate, [KeyKey] = key, [TrustKey] = issued.Trusted };
        KubernetesData filled = secret with { Values = files };
        await home.UpdateSecretAsync(NameOf(client), filled, cancellationToken);
        return filled;
    }

    private static IssueRequest RequestFor(ClientRole client, string keyPem)
    {
        using PrivateKey key = PrivateKeyReader.Read(keyPem);
        var request = new CertificateRequest("CN=client", (ECDsa)key.Key, key.SignatureHash);
        return new IssueRequest { Name = client.Client, Csr = request.CreateSigningRequestPem() };
    }

    private string NewKey(ClientRole client)
    {
        using PrivateKey key = PrivateKey.Generate(KeySpec.Default);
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
}
