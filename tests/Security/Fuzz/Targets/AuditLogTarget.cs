using System.Text;
using Etcd.Audit;
using Etcd.Audit.Format;
using Etcd.Audit.Reading;
using Etcd.Encryption;
using Etcd.TestKit.Keys;

namespace Fuzz.Targets;

/// <summary>Logs that a server has signed: whatever is done to them, only their own lines are verified.</summary>
internal sealed class AuditLogTarget : FuzzTarget
{
    private const int SampleLines = 8;

    private readonly HashSet<string> _written = new(StringComparer.Ordinal);
    private readonly string[] _keys;

    public AuditLogTarget()
    {
        string folder = Path.Combine(AppContext.BaseDirectory, "AuditLogs");
        string[][] logs = [.. Directory.GetFiles(folder).Order(StringComparer.Ordinal).Select(File.ReadAllLines)];
        _written.UnionWith(logs.SelectMany(static lines => lines));
        _keys = [.. _written.Select(static line => AuditLine.Parse(Encoding.UTF8.GetBytes(line))?.PublicKey).OfType<string>().Distinct()];
        // A search shows sealed lines with their names.
        using var keys = new Keyring([new MemoryKeySource()]);
        _written.UnionWith(
            from lines in logs
            let file = new AuditFile("f", () => new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines) + "\n")))
            from match in new AuditSearch { Keys = keys }.Run([file], int.MaxValue).Matches
            select Encoding.UTF8.GetString(match.Line.Bytes.Span));
        Samples = [.. logs.SelectMany(static lines => new[] { lines, lines.Take(SampleLines) })
            .Select(static lines => Encoding.UTF8.GetBytes(string.Join('\n', lines) + "\n"))];
    }

    public override IReadOnlyList<byte[]> Samples { get; }

    public override bool Accepts(byte[] input)
    {
        AuditFile[] files = [new("f", () => new MemoryStream(input))];
        using var keys = new Keyring([new MemoryKeySource()]);
        ChainVerifier verifier;
        Func<Verification, SearchResult> finish;
        try
        {
            verifier = new AuditSearch { Keys = keys }.Read(files, int.MaxValue, out finish);
        }
        catch (Exception refusal) when (refusal is KeyException or AuditException)
        {
            return false; // An envelope names another key, or a newer format.
        }
        SearchResult found = finish(verifier.Conclude(_keys, []));
        foreach (SearchMatch match in found.Matches)
        {
            _ = (match.Line.Details.Count(), match.Keys.Sum(static key => KeyText.ToBytes(key.Key).Length));
            if (match.IsVerified && !_written.Contains(Encoding.UTF8.GetString(match.Line.Bytes.Span)))
                throw new InvalidOperationException($"a forged line is verified at {match.Place}");
        }
        return found.Verification.Problems.Count == 0;
    }
}
