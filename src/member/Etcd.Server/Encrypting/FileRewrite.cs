using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Server.Snapshots;
using Etcd.Wal;

namespace Etcd.Server.Encrypting;

/// <summary>Replaces the files that do not have the current data key, step by step. One thread at a time.</summary>
/// <remarks>The database is copied with the new key. The log and the .snap files are not: a snapshot makes the old ones needless.</remarks>
internal sealed class FileRewrite(OutdatedFiles files, DatabaseRewrite database, FreshSnapshot snapshot, MemberOptions options)
{
    /// <summary>As of the last step. Before the first, the log counts as plain.</summary>
    public List<OutdatedFile> Outdated { get; private set; } = [new OutdatedFile(options.LogDirectory, FileKind.Segment, IsPlain: true)];

    /// <summary>What keeps them from being replaced.</summary>
    public EncryptionProblem? Problem { get; private set; }

    /// <summary>Whether a step for this key has had a <see cref="Problem"/>. That one is null during each retry.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>For a new key.</summary>
    public void BeginAgain()
    {
        HasFailed = false;
        snapshot.Reset();
        Retry();
    }

    /// <summary>The next step tries again what has failed.</summary>
    public void Retry() => database.Reset();

    public void Advance(DataKey key, CancellationToken stopping)
    {
        IReadOnlyList<SealFailure>? unsealed = options.ResealKeys?.Invoke(key, stopping);
        AdvanceData(key, stopping);
        if (unsealed is [var first, ..])
        {
            Outdated = [.. Outdated.Union(unsealed.Select(static one => new OutdatedFile(one.Path, FileKind.PrivateKey, one.IsPlain)))];
            Problem = first.Problem;
        }
        HasFailed |= Problem is not null;
    }

    private void AdvanceData(DataKey key, CancellationToken stopping)
    {
        try
        {
            Outdated = files.Find(key);
            // Plain segments outlast a plain database, so a repair can tell by the log whether a database without a header was encrypted.
            if (Outdated is not [{ Kind: FileKind.Database, IsPlain: true }, ..]
                && Outdated.Exists(static file => file.Kind is not (FileKind.Database or FileKind.KeptForOperator))
                && snapshot.Advance(stopping) is { } startIndex)
            {
                files.Delete(Outdated, startIndex);
                Outdated = files.Find(key);
            }
            Problem = Outdated is [{ Kind: FileKind.Database }, ..] ? database.Advance() : KeptDataProblem();
        }
        catch (FileNotFoundException)
        {
            // The purge was faster. The last list stands until the next step.
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or IOException and not WalFailedException)
        {
            Problem = new(
                $"cannot replace an old file: {failure.Message}",
                DiskErrors.SimpleFixFor(failure) ?? "check the data directory's disk and permissions");
        }
    }

    private EncryptionProblem? KeptDataProblem() => Outdated is [{ Kind: FileKind.KeptForOperator, Path: var path }, ..]
        ? new($"{path} is left from a restore, a repair or a move, and may hold plain data", $"when you no longer need it: {Removal(path)}")
        : null;

    private string Removal(string path) => options.Advice.Delete(options, path);
}
