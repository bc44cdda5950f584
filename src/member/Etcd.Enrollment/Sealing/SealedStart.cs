using System.Security.Cryptography.X509Certificates;
using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Logging;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Server.Boot;

namespace Etcd.Enrollment.Sealing;

/// <summary>What a managed member does with its private keys before anything else reads them. Each step can be repeated after a crash.
/// </summary>
internal sealed class SealedStart(MemberPki pki)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly MemberKeyFiles _keys = new(pki);
    private readonly ManagedFiles _files = pki.Certificates.Files;
    private readonly Logger _log = pki.Log.For("pki");

    /// <exception cref="BootException">The settings do not open the sealed files; nothing was changed.</exception>
    /// <exception cref="PkiException">A file cannot be unsealed.</exception>
    public async Task RunAsync(CancellationToken stopping)
    {
        string[] sealedFiles = await UnlockAsync(stopping);
        if (!_files.Protection.Seals)
        {
            Unseal(sealedFiles);
            FitRootKey();
            return;
        }
        if (pki.Certificates.RootPath is { } root && _files.Exists(root.Key) && pki.RootLink is not { Exists: true })
            _files.Rename(root.Key, root.SealedKey);
        try
        {
            DeleteDrafts();
            ReplaceExposedKeys();
        }
        catch (PkiException failure)
        {
            _log.Warn("cannot replace or delete keys that were stored in plain text", LogField.Error(failure));
        }
        FitRootKey();
        _keys.PublishRootKey();
    }

    /// <summary>Gives root a key of the type that a rotation has given the clients' CA.</summary>
    private void FitRootKey()
    {
        if (pki.Certificates is not { OperatorFolder: not null, Pairs: [.., { KeyFile: var path }] } || !_files.Exists(path))
            return;
        try
        {
            ClusterAuthority authority = AuthorityFolder.Read(pki.CaDirectory, _files);
            using X509Certificate2 ca = authority.Current.Client.ReadCertificate();
            using PrivateKey key = _files.ReadKey(path);
            if (authority.Next is not null || !KeyTypes.MustReplace(key, ca) || !ca.IsValidAt(pki.Clock.GetUtcNow()))
                return;
            _files.CreateKey(path, KeyTypes.Under(ca));
            _log.Warn("replaced root's key with one of its CA's type; copies of the old one stop working", ("file", path));
        }
        catch (PkiException failure)
        {
            _log.Debug("left root's key as it is", LogField.Error(failure)); // The renewal reports a file that cannot be read.
        }
    }

    private async Task<string[]> UnlockAsync(CancellationToken stopping)
    {
        for (var reminder = new Reminder(pki.Clock); ; await Task.Delay(s_pause, pki.Clock, stopping))
        {
            try
            {
                List<(string Path, DataKey Key)> unlocked = _keys.Unlock(stopping);
                if (unlocked is [var first, ..])
                    _keys.Seal!.Use(first.Key);
                else if (_keys.Seal is { IsOn: true } seal)
                    seal.EnsureKey(stopping);
                return [.. unlocked.Select(static file => file.Path)];
            }
            catch (KeyException failure)
            {
                if (failure.Error != KeyError.Unavailable)
                    throw new BootException(failure.Message, failure.Fix, cause: failure);
                if (reminder.IsDue(failure.Message))
                    _log.Warn("waiting for the encryption key", LogField.Error(failure), ("fix", failure.Fix));
            }
        }
    }

    /// <summary>An interrupted write may have left a plain key.</summary>
    private void DeleteDrafts()
    {
        foreach (string folder in _keys.Paths.Select(FileReplacement.FolderOf).Distinct())
            _files.Clean(folder, []);
    }

    private void Unseal(string[] sealedFiles)
    {
        if (sealedFiles.Length > 0)
            DeleteDrafts();
        string[] onlySealed = [_keys.Exposed.ListFile, pki.Certificates.NextPeerKeyFile];
        foreach (string path in sealedFiles.Except(onlySealed))
            _files.WriteSecret(path, _files.ReadSecret(path));
        // A next key in plain text belongs to a rotation, and is on the list.
        Array.ForEach([.. sealedFiles.Append(_keys.Exposed.ListFile).Intersect(onlySealed).Where(_files.Exists)], _files.Delete);
        pki.RootLink?.Remove();
        if (pki.Certificates.RootPath is { } root && _files.Exists(root.SealedKey))
            _files.Rename(root.SealedKey, root.Key);
        if (sealedFiles.Length > 0)
            _log.Warn("unsealed the private keys: whoever gets this disk can use them");
    }

    /// <summary>A rotation certifies the same keys again, so it does not end their old copies. New keys help only after it, and the start
    /// is the one moment at which no connection uses them.</summary>
    private void ReplaceExposedKeys()
    {
        string[] exposed = _keys.Exposed.Among(pki.Certificates.Pairs.Select(static pair => pair.KeyFile));
        string[] cas = [.. AuthorityFolder.SecretFiles(pki.CaDirectory).Where(_files.Exists)];
        if (exposed.Length == 0 || _keys.Exposed.Among(cas).Length > 0 || !cas.All(path => KeyProtection.IsSealed(_files.ReadBytes(path))))
            return;
        // With a wrong clock, the new keys would get no certificates.
        ClusterAuthority authority = AuthorityFolder.Read(pki.CaDirectory, _files);
        using X509Certificate2 ca = authority.Trusted[^1].Client.ReadCertificate();
        // During a change of the type, the next peer key is not for the CA that signs.
        if (!ca.IsValidAt(pki.Clock.GetUtcNow()) || CaSet.TypeOf(authority.Trusted[^1].Peer) != CaSet.TypeOf(authority.Current.Peer))
            return;
        foreach (ManagedPair pair in pki.Certificates.Pairs.Where(pair => exposed.Contains(pair.KeyFile)))
        {
            if (pair.Role == EtcdRole.Peer && _files.Exists(pair.NextKeyFile))
                _files.Rename(pair.NextKeyFile, pair.KeyFile);
            else
                _files.CreateKey(pair.KeyFile, CaSet.TypeOf(authority.SignerOf(pair.Role)));
        }
        _log.Warn("replaced keys that were once stored in plain text; their copies stop working", ("files", exposed));
    }
}
