using Etcd.Encryption;
using Etcd.Store.Backend;

namespace Etcd.Server.Encrypting;

/// <summary>Finds out whether the operator's key still opens a running member's data, before a restart depends on it, and
/// that of the other members.</summary>
internal sealed class KeyCheck(MemberOptions options, BatchingBackend backend, PeerKeys peers)
{
    private volatile UnusableSource[] _unusable = [];

    /// <summary>The sources that the last check could not use, although another one opened the data. Any thread.</summary>
    public IReadOnlyList<UnusableSource> Unusable => _unusable;

    /// <summary>May wait for Vault.</summary>
    public EncryptionProblem? FindProblem(CancellationToken stopping)
    {
        Keyring keys = options.Keys;
        try
        {
            keys.Check(keys.Current!.Envelope, "this member's data", stopping);
            if (backend.Key is { } former && former != keys.Current && FindProblemOfFormer(former, stopping) is { } problem)
                return problem;
            _unusable = [.. keys.FindUnusable(stopping)];
            JudgePeers(stopping);
            if (_unusable.FirstOrDefault(static source => source.Wraps)?.Failure is { } failure)
                return new($"this member cannot make a new data key: {failure.Message}", failure.Fix);
            return keys.IsUpToDate(keys.Current!)
                ? null
                : new("the operator's key has changed, and the data still needs the former one", "run `etcdctl encryption rotate`");
        }
        catch (KeyException failure)
        {
            _unusable = [];
            // This process may have the last copy of the data key.
            string fix = failure.Error == KeyError.Unavailable ? failure.Fix
                : $"do not restart the member. Put the key back ({failure.Fix}). If it is lost for good, put a new key in its place and run "
                    + "`etcdctl encryption rotate`; earlier backups then need the recovery key";
            return Describe(failure, fix);
        }
    }

    private static EncryptionProblem Describe(KeyException failure, string fix) =>
        new($"this member serves, and could not start again: {failure.Message}", fix) { Cause = failure.Message };

    private void JudgePeers(CancellationToken stopping)
    {
        try
        {
            peers.Judge(stopping);
        }
        catch (KeyException) when (_unusable.Length > 0)
        {
            // The source that is down may have their key, and a start does not need it.
        }
    }

    /// <summary>During the rotation that replaces a lost key, the database still needs that key.</summary>
    private EncryptionProblem? FindProblemOfFormer(DataKey former, CancellationToken stopping)
    {
        try
        {
            options.Keys.Check(former.Envelope, options.DatabasePath, stopping);
            return null;
        }
        catch (KeyException failure) when (failure.Error != KeyError.Unavailable)
        {
            const string Fix =
                "do not restart the member before `etcdctl encryption status` says done; `etcdctl doctor` shows what delays that";
            return Describe(failure, Fix) with { EndsWithRewrite = true };
        }
    }
}
