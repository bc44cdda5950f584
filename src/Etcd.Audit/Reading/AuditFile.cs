using Etcd.Audit.Format;

namespace Etcd.Audit.Reading;

/// <summary>One file of an audit log.</summary>
/// <param name="Name">For messages.</param>
/// <param name="Open">May be called several times.</param>
public sealed record AuditFile(string Name, Func<Stream> Open)
{
    /// <summary>Its lines, with their numbers from 1. Null for one that is not of an audit log.</summary>
    /// <remarks>Half a line at the end is left out: the member may be writing it.</remarks>
    public IEnumerable<(long Number, AuditLine? Line)> Read()
    {
        using Stream stream = Open();
        var reader = new LineReader(buffer => Read(stream, buffer.Span));
        long unfinished = 0;
        while (reader.TryRead(out ReadOnlySpan<byte> bytes))
        {
            AuditLine? line = AuditLine.Parse(bytes);
            bool mayBeGrowing = line is null && !reader.IsWhole && unfinished == 0
                && (bytes.StartsWith(AuditLine.Opening) || AuditLine.Opening.StartsWith(bytes));
            if (mayBeGrowing)
                unfinished = reader.Number;
            else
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
