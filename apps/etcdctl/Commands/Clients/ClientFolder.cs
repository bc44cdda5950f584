using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Foundation;
using Etcd.Pki.Managed;
using Etcd.Pki.Requests;
using Etcd.Pki.Text;

namespace Etcdctl.Commands.Clients;

/// <summary>The folder that <c>client add</c> writes.</summary>
/// <param name="installed">Where it will be on the client's machine.</param>
internal sealed class ClientFolder(string folder, string installed)
{
    private const string Certificate = "client.pem", Key = "client-key.pem", Trust = "ca.pem", Settings = "etcdctl.env";

    /// <summary>A new key that waits for its certificate, because a program may still be using the folder's.</summary>
    private string? _nextKey;

    public ClientFiles Files { get; } = new(Path.Combine(folder, Certificate), Path.Combine(folder, Trust));

    public string InstalledSettings => Path.Combine(installed, Settings);

    public string InstalledKey => Path.Combine(installed, Key);

    public string InstalledCertificate => Path.Combine(installed, Certificate);

    public string InstalledTrust => Path.Combine(installed, Trust);

    public string KeyFile => Path.Combine(folder, Key);

    /// <summary>Whose certificate it has; null for none, or a damaged one.</summary>
    private Holder? Owner
    {
        get
        {
            try
            {
                using X509Certificate2? certificate = Files.ReadCertificate();
                return certificate is null ? null : Holder.Of(certificate);
            }
            catch (PkiException)
            {
                return null;
            }
        }
    }

    /// <exception cref="PkiException">It has another name's files, or those of a proxy and is meant for none.</exception>
    public void CheckIsFreeFor(string name, bool isProxy)
    {
        if (Owner is { } owner && owner.Name != name)
            throw new PkiException($"{folder} has the certificate of \"{owner.Name}\"", "name another folder with --out");
        if (Owner is { IsProxy: true } && !isProxy)
            throw new PkiException($"{folder} has the certificate of a proxy", "add --proxy, or name another folder with --out");
    }

    /// <param name="trustFile">With which the caller verifies its cluster.</param>
    /// <exception cref="PkiException">It has the files of another cluster, such as the original of a drill.</exception>
    public void CheckIsOfCluster(string trustFile)
    {
        if (Owner is not null && File.Exists(trustFile) && Files.IsOfAnotherCluster(trustFile))
            throw new PkiException($"{folder} has the files of another cluster", "name another folder with --out, or move that one away");
    }

    /// <exception cref="PkiException">A certificate for that key would replace one that fits the folder's key.</exception>
    public void CheckIsFreeFor(PublicKey requested)
    {
        if (Owner is null || !File.Exists(KeyFile))
            return;
        using PrivateKey key = ManagedFiles.Real.ReadKey(KeyFile);
        if (!key.Matches(requested))
            throw new PkiException($"{KeyFile} is not the CSR's key, and would lose its certificate", "name another folder with --out");
    }

    /// <summary>A CSR for the folder's key. A key that the cluster has ended is replaced: it may have been stolen.</summary>
    /// <param name="list">Null if the cluster keeps none.</param>
    /// <param name="distrusted">Names of keys that are replaced too, by <see cref="StoreNextKey"/>.</param>
    /// <exception cref="PkiException">The key cannot be read or written.</exception>
    public string RequestFor(ClientRole role, IssuedList? list, IReadOnlyCollection<string> distrusted, KeySpec type)
    {
        if (Owner is { } owner && (owner.Generation != role.Generation || !IsAllowed(owner, list)))
            ManagedFiles.Real.CreateKey(KeyFile, type);
        using PrivateKey key = ManagedFiles.Real.ReadOrCreateKey(KeyFile, type);
        bool isReplaced = distrusted.Contains(IssuedList.NameOf(PublicKey.CreateFromSubjectPublicKeyInfo(key.ExportPublicKey(), out _)));
        using PrivateKey? next = isReplaced ? PrivateKey.Generate(type) : null;
        _nextKey = next?.ToPkcs8Pem();
        return CsrBuilder.Create(new RequestSpec { CommonName = role.Client }, next ?? key, PkiLog.Silent);
    }

    /// <summary>To be called when the certificate of <see cref="RequestFor"/> is stored.</summary>
    /// <exception cref="PkiException">The key cannot be written.</exception>
    public void StoreNextKey()
    {
        if (_nextKey is not null)
            ManagedFiles.Real.WriteSecret(KeyFile, _nextKey);
    }

    private bool IsAllowed(Holder owner, IssuedList? list)
    {
        using X509Certificate2 certificate = Files.ReadCertificate()!;
        return list?.Allows(owner, IssuedList.NameOf(certificate.PublicKey)) ?? true;
    }

    /// <summary>Replaces the endpoints in the folder's settings, and leaves the operator's other lines alone.</summary>
    /// <returns>False if the folder has no settings with the former endpoints.</returns>
    /// <exception cref="PkiException">The file cannot be read or written.</exception>
    public bool TryReplaceEndpoints(IEnumerable<string> former, IEnumerable<string> endpoints)
    {
        string path = Path.Combine(folder, Settings);
        string[] lines = File.Exists(path) ? InputFile.ReadText(path).Split('\n') : [];
        int at = Array.IndexOf(lines, LineOf(former));
        if (at < 0)
            return false;
        lines[at] = LineOf(endpoints);
        ManagedFiles.Real.WritePublic(path, string.Join('\n', lines));
        return true;
    }

    /// <exception cref="PkiException">The file cannot be written.</exception>
    public void WriteSettings(IEnumerable<string> endpoints) => ManagedFiles.Real.WritePublic(
        Path.Combine(folder, Settings), ShellLine.Of($"""
        {LineOf(endpoints):ready}
        export ETCDCTL_CACERT={InstalledTrust}
        export ETCDCTL_CERT={InstalledCertificate}
        export ETCDCTL_KEY={InstalledKey}

        """));

    private static string LineOf(IEnumerable<string> endpoints) => ShellLine.Of($"export ETCDCTL_ENDPOINTS={string.Join(',', endpoints)}");
}
