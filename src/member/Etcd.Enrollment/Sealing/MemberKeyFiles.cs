using Etcd.Certificates.Errors;
using Etcd.Certificates.Files;
using Etcd.Certificates.Keys;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Remedies;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Server.Encrypting;

namespace Etcd.Enrollment.Sealing;

/// <summary>The files with a managed member's private keys. It keeps them sealed while the member runs (docs/adr/0091-sealed-keys.md).
/// </summary>
/// <remarks>Each file is replaced whole, and readers take either form, so any crash leaves a member that starts.</remarks>
internal sealed class MemberKeyFiles(MemberPki pki)
{
    public const string ExposureFix = "when all members seal their keys, run `etcdctl pki rotate` (under a company's root, with "
        + "--ca-request FILE) and `etcdctl pki retire`, then restart each member, which then replaces its TLS keys and root's. "
        + "Replace the keys of the audit log and of tokens yourself (docs/secure/sealed-keys.md#end-the-old-copies)";

    private readonly ManagedFiles _files = pki.Certificates.Files;
    private readonly Logger _log = pki.Log.For("pki");
    private readonly Reminder _linkFailure = new(pki.Clock, TimeSpan.FromHours(1));
    private volatile HealthProblem? _linkProblem;

    /// <summary>Null if <c>--seal-keys</c> is not set.</summary>
    public KeySeal? Seal => _files.Protection.Seal as KeySeal;

    public ExposedKeys Exposed => new(_files, FileReplacement.FolderOf(pki.Certificates.Peer.CertificateFile));

    /// <summary>Those that exist.</summary>
    public string[] Paths =>
    [
        .. AuthorityFolder.SecretFiles(pki.CaDirectory).Concat([pki.Certificates.Server.KeyFile, pki.Certificates.Peer.KeyFile])
            .Concat([pki.Certificates.RootPath?.SealedKey, pki.Certificates.NextPeerKeyFile, pki.Certificates.Server.NextKeyFile])
            .Concat([.. pki.OtherKeyFiles, Exposed.ListFile])
            .OfType<string>().Where(_files.Exists),
    ];

    /// <summary>Opens the data keys of the sealed files. A file that is damaged or unreadable is left to its reader.</summary>
    /// <returns>The sealed files, with their keys.</returns>
    /// <exception cref="KeyException">The settings do not open one.</exception>
    public List<(string Path, DataKey Key)> Unlock(CancellationToken cancellationToken)
    {
        List<(string, DataKey)> unlocked = [];
        foreach (string path in Paths)
        {
            try
            {
                byte[] content = _files.ReadBytes(path);
                if (KeyProtection.IsSealed(content))
                    unlocked.Add((path, (Seal ?? throw MissingFlag(path)).Unlock(content, path, cancellationToken)));
            }
            catch (Exception failure) when (failure is PkiException or CorruptException)
            {
                _log.Debug("skipped a key file", ("path", path), LogField.Error(failure));
            }
        }
        return unlocked;
    }

    /// <summary>Reads the keys for TLS and for root. It follows <see cref="Unlock"/>.</summary>
    /// <exception cref="PkiException">One is damaged.</exception>
    public void CheckPairs()
    {
        foreach (string path in pki.Certificates.Pairs.Select(static pair => pair.KeyFile).Where(_files.Exists))
        {
            try
            {
                PrivateKeyReader.Read(_files.ReadSecretText(path)).Dispose();
            }
            catch (PkiException failure)
            {
                throw failure.IsUnsupportedKey() ? failure.About($"the key in {path}")
                    : new PkiException($"cannot use {path}: {failure.Message}", "if it is damaged, delete it; the member makes a new key");
            }
        }
    }

    /// <inheritdoc cref="ResealKeys"/>
    /// <remarks>Plain files are sealed here and not at the start, when a wrong key has not been noticed yet.</remarks>
    public IReadOnlyList<SealFailure> Reseal(DataKey current, CancellationToken stopping)
    {
        Seal!.Use(current);
        List<string> werePlain = [];
        SealFailure?[] failures = [.. Paths.Select(path => Reseal(path, current, werePlain, stopping))];
        if (werePlain.Count > 0)
        {
            _log.Warn(
                "sealed private keys; their old copies, in backups and in deleted blocks of this disk, stay valid",
                ("files", werePlain.ToArray()), ("fix", ExposureFix));
        }
        PublishRootKey();
        return [.. failures.OfType<SealFailure>()];
    }

    /// <summary>A failure is only reported, because the member serves without root's shell.</summary>
    public void PublishRootKey()
    {
        try
        {
            if (pki.Certificates.RootPath is { SealedKey: var path } && _files.Exists(path))
                pki.RootLink?.Publish(_files.ReadSecret(path));
            else
                pki.RootLink?.Remove();
            _linkProblem = null;
        }
        catch (Exception failure) when (failure is PkiException or IOException or UnauthorizedAccessException)
        {
            _linkProblem = new(Severity.Warning, "cannot put root's key into memory, so etcdctl.env does not work on its machine")
            {
                Cause = failure.Message,
                Fix = "correct that, and restart it",
            };
            if (_linkFailure.IsDue(""))
                _log.Warn(_linkProblem.Summary, LogField.Error(failure));
        }
    }

    public void Declare(HealthChecks health) =>
        health.Add("root-key", HealthRisk.Clients, () => _linkProblem is { } problem ? [problem] : []);

    private static KeyException MissingFlag(string path) => new(
        KeyError.Missing, $"{path} is sealed, and --seal-keys is not set",
        "set --seal-keys again; or, to store this member's private keys in plain text, set --seal-keys=false");

    /// <summary>Damaged CAs must not keep a key from being sealed.</summary>
    private KeySpec FindPeerKeyType()
    {
        try
        {
            return CaSet.TypeOf(AuthorityFolder.Read(pki.CaDirectory, _files).Trusted[^1].Peer);
        }
        catch (PkiException)
        {
            return KeySpec.Default;
        }
    }

    private SealFailure? Reseal(string path, DataKey current, List<string> werePlain, CancellationToken stopping)
    {
        bool isPlain = true;
        try
        {
            byte[] content = _files.ReadBytes(path);
            isPlain = !KeyProtection.IsSealed(content);
            if (!isPlain && Seal!.Unlock(content, path, stopping).Id == current.Id)
                return null;
            // A rotation may replace or delete the file meanwhile.
            lock (AuthorityFolder.Lock)
            {
                if (isPlain)
                    Exposed.Add(path);
                if (isPlain && path == pki.Certificates.Peer.KeyFile)
                    _files.CreateKey(pki.Certificates.NextPeerKeyFile, FindPeerKeyType());
                _files.WriteSecret(path, _files.ReadSecret(path));
            }
            if (isPlain)
                werePlain.Add(path);
            return null;
        }
        catch (Exception failure) when (failure is PkiException or KeyException or CorruptException)
        {
            string fix = failure switch
            {
                CorruptException => "put a copy of that file back; if there is none, delete it",
                FixableException { Fix.Length: > 0 } known => known.Fix,
                _ => "make room on that disk, and let the server's user write to that folder",
            };
            return _files.Exists(path) ? new(path, isPlain, new($"cannot seal {path}: {failure.Message}", fix)) : null;
        }
    }
}
