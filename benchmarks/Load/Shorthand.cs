using System.Globalization;
using Google.Protobuf;

namespace Etcd.Benchmarks.Load;

/// <summary>What all loads send and print.</summary>
internal static class Shorthand
{
    public const int ValueBytes = 256;

    public static void Print(string name, double value) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name} {value:F3}"));

    public static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    public static ByteString Value(int bytes) => ByteString.CopyFrom([.. Enumerable.Range(0, bytes).Select(static i => (byte)('a' + i % 26))]);
}
