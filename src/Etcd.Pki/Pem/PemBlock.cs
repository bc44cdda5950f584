using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Etcd.Cryptography;

namespace Etcd.Pki.Pem;

/// <summary>One PEM block: a label, optional headers (legacy encrypted keys have them) and bytes.</summary>
public sealed class PemBlock
{
    internal PemBlock(PemItem item) => (Label, Headers, Bytes) = item;

    /// <summary>The words after BEGIN, for example <c>RSA PRIVATE KEY</c>.</summary>
    public string Label { get; }

    public IReadOnlyDictionary<string, string> Headers { get; }

    public byte[] Bytes { get; }

    /// <summary>Finds the first whole block; text before it and broken blocks are skipped, as Go does.</summary>
    /// <param name="text">Any text; the search is linear in its length.</param>
    /// <param name="block">The block.</param>
    /// <param name="rest">What follows the block; the whole text if there is none.</param>
    public static bool TryRead(ReadOnlySpan<char> text, [NotNullWhen(true)] out PemBlock? block, out ReadOnlySpan<char> rest) =>
        (block = PemItem.TryRead(text, out PemItem? item, out rest) ? new PemBlock(item) : null) is not null;

    /// <summary>All blocks of the text, in order.</summary>
    public static IReadOnlyList<PemBlock> ReadAll(ReadOnlySpan<char> text) =>
        [.. PemItem.ReadAll(text).Select(static item => new PemBlock(item))];

    /// <summary>The block as text: 64 characters per line, a newline at the end.</summary>
    public static string Write(string label, ReadOnlySpan<byte> bytes) => PemEncoding.WriteString(label, bytes) + "\n";
}
