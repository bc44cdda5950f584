using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>One file of an audit log.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Open">May be called several times.</param>
public sealed record AuditFile(string Name, Func<Stream> Open)
{
    /// <summary>No line of ours is this long.</summary>
    private const int LineBytes = 64 << 10;

    /// <summary>Its lines, with their numbers from 1. Null for one that is not of an audit log.</summary>
    /// <param name="unfinished">Gets the number of half a line at the end, which is left out: the member may be writing it.</param>
    public IEnumerable<(long Number, AuditLine? Line)> Read(Action<long>? unfinished = null)
    {
        using Stream stream = Open();
        var reader = new LineReader(buffer => Read(stream, buffer.Span));
        while (reader.TryRead(out ReadOnlySpan<byte> bytes))
        {
            AuditLine? line = AuditLine.Parse(bytes);
            if (line is null && !reader.IsWhole && bytes.Length < LineBytes
                && (bytes.StartsWith(AuditLine.Opening) || AuditLine.Opening.StartsWith(bytes)))
            {
                unfinished?.Invoke(reader.Number);
                yield break;
            }
            yield return (reader.Number, line);
        }
    }

    private int Read(Stream stream, Span<byte> buffer)
    {
        try
        {
            return stream.Read(buffer);
        }
        catch (InvalidDataException problem)
        {
            throw new AuditException($"{Name} cannot be decompressed", "use another copy of it", problem);
        }
    }
}
