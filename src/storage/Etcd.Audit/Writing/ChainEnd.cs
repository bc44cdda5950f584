using Etcd.Audit.Format;
using Etcd.Foundation.Files;

namespace Etcd.Audit.Writing;

/// <summary>Where a member's last run left its chain.</summary>
/// <param name="IsClean">It ended with its stop line.</param>
/// <param name="IsTorn">Lines or bytes may follow that the chain does not continue from.</param>
internal readonly record struct ChainEnd(ChainPosition Position, bool IsClean, bool IsTorn)
{
    /// <summary>The file has that line.</summary>
    public bool IsInFile { get; private init; }

    /// <summary>Its first checkpoint is on the disk for sure, because one is synced after every few megabytes.</summary>
    private const long SearchedBytes = 4 * ChainWriter.CheckpointBytes;

    /// <summary>Follows the chain from a checkpoint that was synced. The last line of the file would not do: a power cut may have dropped
    /// lines before it.</summary>
    /// <param name="saved">The checkpoint in the data directory.</param>
    /// <param name="file">Null for standard output.</param>
    public static ChainEnd Find(AuditLine saved, IFile? file)
    {
        long offset = Math.Max(0, (file?.Length ?? 0) - SearchedBytes);
        file?.DropCache(offset, SearchedBytes);
        var reader = new LineReader(buffer =>
        {
            int bytes = file?.Read(offset, buffer.Span) ?? 0;
            offset += bytes;
            return bytes;
        });
        ChainEnd? end = null;
        while (reader.TryRead(out ReadOnlySpan<byte> bytes))
        {
            AuditLine? line = reader.IsWhole ? AuditLine.Parse(bytes) : null;
            // A torn line was written after an earlier crash, and has abandoned what precedes it.
            if (line is not null && IsOurs(line, saved) && (end is null ? line.Sequence >= saved.Sequence : line.Flag("torn")))
                end = After(line, 0);
            else if (end is { IsTorn: false } last && line?.Previous == last.Position.Hash && (!last.IsClean || IsOurs(line, saved)))
                end = After(line, last.Position.Index);
            else if (end is not null)
                end = end.Value with { IsTorn = true };
        }
        return end is { } found ? found with { IsInFile = true }
            : After(saved, 0) with { IsTorn = saved.Verb != Checkpoint.Stop && !saved.Flag("stopping") };
    }

    private static bool IsOurs(AuditLine line, AuditLine saved) =>
        line.IsCheckpoint && line.Chain == saved.Chain && line.PublicKey == saved.PublicKey && line.HasValidSignature();

    private static ChainEnd After(AuditLine line, ulong index) => new(
        new ChainPosition(line.Sequence, line.Hash, line.IsCheckpoint || line.Index != 0 ? line.Index : index),
        IsClean: line.Verb == Checkpoint.Stop,
        IsTorn: false);
}
