using System.Security.Cryptography;
using Etcd.Cli.Text;
using Etcd.Restoring.Offline;

namespace Etcdutl.Pages;

/// <summary>The ways in which bbolt's tool writes keys and values, and reads keys.</summary>
internal static class ByteFormat
{
    public const string Modes = "auto|ascii-encoded|hex|bytes|redacted";

    /// <exception cref="OfflineException">There is no such format.</exception>
    public static string Format(ReadOnlySpan<byte> bytes, string format) => format switch
    {
        "ascii-encoded" => GoString.Quote(bytes),
        "hex" => Convert.ToHexStringLower(bytes),
        "bytes" => GoString.Decode(bytes),
        "auto" => Auto(bytes),
        "redacted" => $"<redacted len:{bytes.Length} sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}>",
        _ => throw new OfflineException($"formatBytes: unsupported format: {format}", $"give one of {Modes}"),
    };

    /// <summary>As it is if people can read it, else as hexadecimal digits.</summary>
    public static string Auto(ReadOnlySpan<byte> bytes) => IsPrintable(bytes) ? GoString.Decode(bytes) : Convert.ToHexStringLower(bytes);

    /// <summary>As <see cref="Auto"/>, in quotes if people can read it.</summary>
    public static string Quoted(ReadOnlySpan<byte> bytes) => IsPrintable(bytes) ? GoString.Quote(bytes) : Convert.ToHexStringLower(bytes);

    /// <exception cref="OfflineException">There is no such format, or the text does not have it.</exception>
    public static byte[] Parse(string text, string format)
    {
        byte[] bytes = GoString.Encode(text);
        if (format == "ascii-encoded")
            return bytes;
        if (format != "hex")
            throw new OfflineException($"parseBytes: unsupported format: {format}", "give ascii-encoded or hex");
        int wrong = text.AsSpan().IndexOfAnyExcept(System.Buffers.SearchValues.Create("0123456789abcdefABCDEF"));
        if (wrong >= 0)
            throw new OfflineException($"encoding/hex: invalid byte: U+{(int)text[wrong]:X4} '{text[wrong]}'");
        return text.Length % 2 == 0 ? Convert.FromHexString(text) : throw new OfflineException("encoding/hex: odd length hex string");
    }

    /// <summary>Valid UTF-8 without anything that Go's quoting would have to escape, other than quotes and backslashes.</summary>
    private static bool IsPrintable(ReadOnlySpan<byte> bytes)
    {
        string quoted = GoString.Quote(bytes);
        for (int i = quoted.IndexOf('\\', StringComparison.Ordinal); i >= 0; i = quoted.IndexOf('\\', i + 2))
        {
            if (quoted[i + 1] is not ('\\' or '"'))
                return false;
        }
        return true;
    }
}
