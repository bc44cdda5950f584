using System.Globalization;
using Etcd.Audit.Format;
using Etcd.Cryptography;
using Etcd.Foundation.Files;

namespace Etcd.Audit.Writing;

/// <summary>Decides at a member's start whether its chain continues, and from which line.</summary>
/// <param name="First">The line that starts this run.</param>
internal sealed record ChainStart(LineWriter Lines, Checkpoint First)
{
    private const int ChainIdBytes = 12;

    /// <param name="file">Null for standard output.</param>
    /// <exception cref="AuditException">The file holds something else.</exception>
    public static ChainStart Find(AuditedMember member, SigningKey key, StateDirectory state, IFile? file, TimeProvider clock)
    {
        // The chain continues from the last line, which a killed process may have left unsynced.
        if (file is { Length: > 0 })
            file.SyncData();
        AuditLine? saved = state.ReadCheckpoint();
        ChainEnd end = saved is null ? new ChainEnd(default, IsClean: true, IsTorn: false) : ChainEnd.Find(saved, file);
        // After a crash even the first bytes may be garbled.
        if (file is not null && end.IsClean && !IsAuditLog(file) && end.Position.Sequence == (saved?.Sequence ?? 0))
            throw new AuditException($"{file.Path} exists and is not an audit log", "give --audit-log-path a file of its own");
        // After a clean stop only older data can have set the index back.
        if (member.IsRestored || (end.IsClean && end.Position.Index > member.CommittedIndex))
            end = end with { Position = end.Position with { Index = member.CommittedIndex } };
        bool isSameMember = saved?.Text("memberId") == member.MemberId.ToString("x", CultureInfo.InvariantCulture);
        bool continues = isSameMember && saved!.PublicKey == key.PublicKey;
        string chain = continues ? saved!.Chain : Convert.ToHexStringLower(SecureRandom.GetBytes(ChainIdBytes));
        var lines = new LineWriter(new ChainOwner(chain, member.Name, member.MemberId, member.ClusterId), key)
        {
            Position = continues ? end.Position : new ChainPosition(0, default, isSameMember ? end.Position.Index : member.CommittedIndex),
            FindNameKey = member.FindNameKey,
        };
        var first = new Checkpoint(Checkpoint.Start)
        {
            IsUnclean = isSameMember && !end.IsClean,
            IsTorn = end.IsTorn || (file is not null && !EndsWithLine(file)),
            IsAppended = continues ? end.IsInFile : file is not null && BeginsWithCheckpoint(file),
        };
        if (!continues)
            SaveFirst(lines, state, first, clock);
        return new ChainStart(lines, first);
    }

    /// <summary>Line 0 exists only in the data directory. With it, a crash before the first line is written is accounted for too.</summary>
    private static void SaveFirst(LineWriter lines, StateDirectory state, Checkpoint first, TimeProvider clock)
    {
        lines.Position = lines.Position with { Sequence = -1 };
        lines.Write(first with { IsTorn = false, IsAppended = false }, clock.GetUtcNow());
        state.SaveCheckpoint(lines.Written);
    }

    private static bool IsAuditLog(IFile file)
    {
        Span<byte> head = stackalloc byte[4096];
        int bytes = file.Read(0, head);
        return bytes == 0 || head[..bytes].IndexOf(AuditLine.Opening) >= 0;
    }

    private static bool BeginsWithCheckpoint(IFile file)
    {
        byte[] head = new byte[4096];
        ReadOnlySpan<byte> bytes = head.AsSpan(0, file.Read(0, head)).TrimStart((byte)'\n');
        return bytes.IndexOf((byte)'\n') is > 0 and var end && AuditLine.Parse(bytes[..end]) is { } line && line.HasValidSignature();
    }

    private static bool EndsWithLine(IFile file)
    {
        Span<byte> last = [(byte)'\n'];
        file.Read(Math.Max(0, file.Length - 1), last);
        return last[0] == '\n';
    }
}
