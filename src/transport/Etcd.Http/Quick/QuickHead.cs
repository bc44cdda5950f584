using System.Text;
using Etcd.Http.Http2.Headers;
using Microsoft.AspNetCore.WebUtilities;

namespace Etcd.Http;

/// <summary>The head that many answers have in common, except for a few numbers. Immutable.</summary>
/// <param name="status">HTTP status; not one that forbids a body.</param>
/// <param name="fields">Names as HTTP/1.1 spells them, and values. Date and length are added.</param>
/// <param name="numberNames">Headers whose values differ from answer to answer.</param>
public sealed class QuickHead(int status, IReadOnlyList<(string Name, string Value)> fields, params IReadOnlyList<string> numberNames)
{
    /// <summary>For HTTP/1.1: the status line and what never changes.</summary>
    internal byte[] Start { get; } = Encoding.ASCII.GetBytes(
        $"HTTP/1.1 {status} {ReasonPhrases.GetReasonPhrase(status)}\r\n{string.Concat(fields.Select(static field => $"{field.Name}: {field.Value}\r\n"))}");

    /// <summary>For HTTP/1.1: what comes before each number.</summary>
    internal IReadOnlyList<byte[]> NumberStarts { get; } = [.. numberNames.Select(static name => Encoding.ASCII.GetBytes(name + ": "))];

    /// <summary>For HTTP/2: status and what never changes.</summary>
    internal HeaderList Common { get; } =
        new(status, [.. fields.Select(static field => new HeaderField(field.Name.ToLowerInvariant(), field.Value))]) { Repeats = true };

    /// <summary>For HTTP/2.</summary>
    internal IReadOnlyList<string> LowerNumberNames { get; } = [.. numberNames.Select(static name => name.ToLowerInvariant())];
}
