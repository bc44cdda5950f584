using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Store.V2;

/// <summary>The value of a v2 key, in UTF-8: half the memory of a string. Immutable; a node shares it with its events.</summary>
public readonly struct V2Text(ReadOnlyMemory<byte> utf8) : IEquatable<V2Text>
{
    /// <summary>From this length on, a value is in memory once, however often the saved document shows it.</summary>
    public const int LargeBytes = 512;

    /// <summary>Its <c>Equals</c> tells whether two values are the same memory.</summary>
    public ReadOnlyMemory<byte> Utf8 => utf8;

    public bool IsLarge => utf8.Length >= LargeBytes;

    /// <summary>Its length in JSON, without the quotes.</summary>
    public long JsonBytes => GoJson.LengthOfUtf8(utf8.Span);

    public static implicit operator V2Text(string text) => Of(text);

    public static bool operator ==(V2Text x, V2Text y) => x.Equals(y);

    public static bool operator !=(V2Text x, V2Text y) => !x.Equals(y);

    public static V2Text Of(string text) => new(Encoding.UTF8.GetBytes(text));

    public bool Equals(V2Text other) => utf8.Span.SequenceEqual(other.Utf8.Span);

    public override bool Equals(object? obj) => obj is V2Text other && Equals(other);

    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.AddBytes(utf8.Span);
        return hash.ToHashCode();
    }

    public override string ToString() => Encoding.UTF8.GetString(utf8.Span);
}
