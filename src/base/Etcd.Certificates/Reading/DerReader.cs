using System.Globalization;
using System.Numerics;
using System.Text;
using Etcd.Certificates.Verifying;

namespace Etcd.Certificates.Reading;

/// <summary>Reads the elements of a certificate by Go's rules: a tag is one byte and must match exactly, and lengths and numbers have
/// their shortest form (X.690 §10).</summary>
/// <remarks>Every method throws a <see cref="RefusedCertificateException"/> for other bytes. The framework's reader has other rules: it
/// matches tags without their constructed bit, and takes long tags and fractions of seconds.</remarks>
/// <param name="problem">Go's text for an error in these bytes.</param>
internal struct DerReader(ReadOnlyMemory<byte> bytes, string problem)
{
    public const byte Boolean = 1, Integer = 2, BitString = 3, OctetString = 4, Oid = 6, UtcTime = 0x17, GeneralizedTime = 0x18;
    public const byte Sequence = 0x30, Set = 0x31;

    /// <summary>Add the number to get the tag of a primitive or a constructed field in brackets.</summary>
    public const byte Field = 0x80, ConstructedField = 0xA0;

    private ReadOnlyMemory<byte> _rest = bytes;

    public static ReadOnlySpan<byte> Null => [5, 0];

    public readonly bool HasData => !_rest.IsEmpty;

    public readonly bool Has(int tag) => _rest.Span is [var first, ..] && first == tag;

    public readonly void RequireEnd() => Require(!HasData);

    public readonly void Require(bool holds)
    {
        if (!holds)
            throw RefusedCertificateException.Malformed(problem);
    }

    /// <returns>The contents of the next element, whatever its tag.</returns>
    public ReadOnlyMemory<byte> ReadAny(out byte tag)
    {
        ReadOnlySpan<byte> rest = _rest.Span;
        Require(rest.Length >= 2 && (rest[0] & 0x1F) != 0x1F);
        tag = rest[0];
        int header = 2;
        long length = rest[1];
        if (length >= 0x80)
        {
            header += rest[1] & 0x7F;
            Require(header is > 2 and <= 6 && header <= rest.Length && rest[2] != 0);
            length = 0;
            foreach (byte part in rest[2..header])
                length = (length << 8) | part;
            Require(length >= 0x80);
        }
        Require(length <= rest.Length - header);
        ReadOnlyMemory<byte> contents = _rest.Slice(header, (int)length);
        _rest = _rest[(header + contents.Length)..];
        return contents;
    }

    /// <returns>The contents.</returns>
    public ReadOnlyMemory<byte> Read(int tag)
    {
        Require(Has(tag));
        return ReadAny(out _);
    }

    /// <returns>The next element with its tag and length.</returns>
    public ReadOnlyMemory<byte> ReadWhole()
    {
        ReadOnlyMemory<byte> before = _rest;
        ReadAny(out _);
        return before[..^_rest.Length];
    }

    /// <returns>A reader of the contents.</returns>
    public DerReader Open(int tag = Sequence) => new(Read(tag), problem);

    /// <returns>False if no BOOLEAN comes next.</returns>
    public bool ReadOptionalBoolean()
    {
        if (!Has(Boolean))
            return false;
        ReadOnlySpan<byte> value = Read(Boolean).Span;
        Require(value is [0 or 0xFF]);
        return value[0] != 0;
    }

    public BigInteger ReadInteger(int tag = Integer)
    {
        ReadOnlySpan<byte> value = Read(tag).Span;
        Require(value is not ([] or [0, < 0x80, ..] or [0xFF, >= 0x80, ..]));
        return new BigInteger(value, isBigEndian: true);
    }

    public long ReadInt64(int tag = Integer)
    {
        BigInteger value = ReadInteger(tag);
        Require(value >= long.MinValue && value <= long.MaxValue);
        return (long)value;
    }

    /// <param name="unused">How many bits at the end of the last byte are not part of the value. They are zero.</param>
    public ReadOnlyMemory<byte> ReadBits(out int unused)
    {
        ReadOnlyMemory<byte> contents = Read(BitString);
        ReadOnlySpan<byte> value = contents.Span;
        Require(value is [0] || (value is [<= 7, .., var last] && (last & ((1 << value[0]) - 1)) == 0));
        unused = value[0];
        return contents[1..];
    }

    /// <summary>Reads a dotted object identifier. Go takes no number above 31 bits in it, which excludes those made from a UUID.</summary>
    public string ReadOid() => ReadLongOid(out bool isShort) is var dotted && isShort
        ? dotted
        : throw RefusedCertificateException.Malformed($"malformed OID \"{dotted}\"");

    /// <param name="isShort">Whether <see cref="ReadOid"/> would take it.</param>
    public string ReadLongOid(out bool isShort)
    {
        ReadOnlySpan<byte> value = ReadOidBytes().Span;
        var dotted = new StringBuilder();
        UInt128 number = 0;
        isShort = true;
        foreach (byte part in value)
        {
            Require(number >> 121 == 0);
            number = (number << 7) | (uint)(part & 0x7F);
            if (part >= 0x80)
                continue;
            isShort &= number <= int.MaxValue;
            if (dotted.Length == 0)
            {
                UInt128 first = UInt128.Min(number / 40, 2);
                dotted.Append(CultureInfo.InvariantCulture, $"{first}");
                number -= first * 40;
            }
            dotted.Append(CultureInfo.InvariantCulture, $".{number}");
            number = 0;
        }
        return dotted.ToString();
    }

    /// <returns>The contents of an object identifier whose numbers may have any size.</returns>
    public ReadOnlyMemory<byte> ReadOidBytes()
    {
        ReadOnlyMemory<byte> contents = Read(Oid);
        ReadOnlySpan<byte> value = contents.Span;
        Require(value is [.., < 0x80]);
        for (int at = 0; at < value.Length; at++)
            Require(value[at] != 0x80 || (at > 0 && value[at - 1] >= 0x80));
        return contents;
    }

    /// <summary>Reads an AlgorithmIdentifier.</summary>
    /// <returns>The parameters are a whole element, or empty.</returns>
    public (string Oid, ReadOnlyMemory<byte> Parameters) ReadAlgorithm()
    {
        DerReader fields = Open();
        return (fields.ReadOid(), fields.HasData ? fields.ReadWhole() : default);
    }

    /// <summary>Reads a time in UTC with seconds, and without a fraction (RFC 5280 §4.1.2.5).</summary>
    public DateTime ReadTime()
    {
        ReadOnlySpan<byte> value = ReadAny(out byte tag).Span;
        Require((tag, value.Length) is (UtcTime, 13) or (GeneralizedTime, 15)
            && !value[..^1].ContainsAnyExceptInRange((byte)'0', (byte)'9'));
        string century = tag == GeneralizedTime ? "" : value[0] < '5' ? "20" : "19";
        Require(DateTime.TryParseExact(
            century + Encoding.Latin1.GetString(value), "yyyyMMddHHmmss'Z'", CultureInfo.InvariantCulture, DateTimeStyles.None,
            out DateTime time));
        return DateTime.SpecifyKind(time, DateTimeKind.Utc);
    }
}
