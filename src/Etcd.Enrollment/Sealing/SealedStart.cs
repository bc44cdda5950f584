using System.Security.Cryptography.X509Certificates;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Foundation.Logging;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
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
        _keys.PublishRootKey();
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
        Array.ForEach([.. onlySealed.Where(_files.Exists)], _files.Delete);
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
        using X509Certificate2 ca = AuthorityFolder.Read(pki.CaDirectory, _files).Trusted[^1].Client.ReadCertificate();
        if (!ca.IsValidAt(pki.Clock.GetUtcNow()))
            return;
        foreach (string path in exposed)
        {
            if (path == pki.Certificates.Peer.KeyFile && _files.Exists(pki.Certificates.NextPeerKeyFile))
                _files.Rename(pki.Certificates.NextPeerKeyFile, path);
            else
                _files.CreateKey(path);
        }
        _log.Warn("replaced keys that were once stored in plain text; their copies stop working", ("files", exposed));
    }
}
