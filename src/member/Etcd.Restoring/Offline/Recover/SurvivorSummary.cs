using System.Globalization;
using System.Text;
using Etcd.Foundation;

namespace Etcd.Restoring.Offline.Recover;

/// <summary>A <see cref="Survivor"/> as one word that an operator carries to another machine (docs/formats/disk.md#recovering).</summary>
/// <remarks><code>survivor1:NAME:CLUSTER:MEMBER:TERM:COMMITTED:TERM-INDEX,…:REVISION:UNAPPLIED:LOST:CRC</code></remarks>
public static class SurvivorSummary
{
    private const string Family = "survivor", Version = Family + "1";
    private const string Fix = "run `etcdutl recover --summary` on that member's machine, and copy the whole word";

    /// <summary>Whether a word is meant as a summary, of whichever version.</summary>
    public static bool LooksLike(string word) =>
        word.Trim().Split(':') is [var head, _, ..] && head.StartsWith(Family, StringComparison.Ordinal)
        && head.Length > Family.Length && head[Family.Length..].All(char.IsAsciiDigit) && !word.Contains('/', StringComparison.Ordinal);

    public static string Write(Survivor survivor)
    {
        string tail = string.Join(',', survivor.Tail.Select(static run => $"{run.Term}-{run.LastIndex}"));
        string body = $"{Version}:{Uri.EscapeDataString(survivor.Name)}:{survivor.ClusterId:x}:{survivor.MemberId:x}:{survivor.Term}:"
            + $"{survivor.CommittedIndex}:{tail}:{survivor.Revision}:{survivor.UnappliedEntries}:{(survivor.HasLostEntries ? 1 : 0)}";
        return $"{body}:{Checksum(body)}";
    }

    /// <exception cref="OfflineException">It is cut off, mistyped, or of a newer version.</exception>
    public static Survivor Parse(string word)
    {
        word = word.Trim();
        string[] parts = word.Split(':');
        if (parts[0] != Version)
            throw new OfflineException($"{parts[0]} is a summary of another version of etcdutl", "use the same version on all machines");
        if (parts is not [_, var name, var cluster, var member, var term, var committed, var tail, var revision, var unapplied, var lost, _]
            || parts[^1] != Checksum(string.Join(':', parts[..^1])))
        {
            throw new OfflineException($"the summary {word} is cut off or mistyped", Fix);
        }
        try
        {
            return new Survivor
            {
                Name = Uri.UnescapeDataString(name),
                ClusterId = ulong.Parse(cluster, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
                MemberId = ulong.Parse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
                Term = Number(term),
                CommittedIndex = Number(committed),
                Tail = [.. tail.Split(',').Select(ParseRun)],
                Revision = checked((long)Number(revision)),
                UnappliedEntries = Number(unapplied),
                HasLostEntries = Number(lost) != 0,
            };
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException)
        {
            throw new OfflineException($"the summary {word} was not written by etcdutl", Fix, invalid);
        }
    }

    private static TermRun ParseRun(string text) =>
        text.Split('-') is [var term, var index] ? new TermRun(Number(term), Number(index)) : throw new FormatException(text);

    private static ulong Number(string text) => ulong.Parse(text, NumberStyles.None, CultureInfo.InvariantCulture);

    private static string Checksum(string body) => $"{Crc32C.Compute(Encoding.UTF8.GetBytes(body)):x8}";
}
