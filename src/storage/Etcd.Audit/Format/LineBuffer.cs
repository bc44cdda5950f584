using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Etcd.Audit.Records;

namespace Etcd.Audit.Format;

/// <summary>The JSON of the lines that one write takes. Not thread-safe.</summary>
/// <remarks>A <c>name</c> is the text that precedes a value, with its comma, quotes and colon.</remarks>
internal sealed class LineBuffer
{
    private const int UsualBytes = 128 << 10, SecondBytes = 20;

    private readonly byte[] _second = new byte[SecondBytes];
    private readonly byte[] _text = new byte[Encoding.UTF8.GetMaxByteCount(Subject.MaxKeyBytes)];
    private byte[] _bytes = new byte[UsualBytes];
    private long _secondTicks = -1;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, Length);

    public void Clear()
    {
        Length = 0;
        if (_bytes.Length > 2 * UsualBytes)
            _bytes = new byte[UsualBytes];
    }

    public void Raw(ReadOnlySpan<byte> json)
    {
        json.CopyTo(Room(json.Length));
        Length += json.Length;
    }

    public void Number(ReadOnlySpan<byte> name, long value)
    {
        Raw(name);
        Utf8Formatter.TryFormat(value, Room(20), out int bytes);
        Length += bytes;
    }

    public void Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Raw(name);
        Span<byte> room = Room(2 + (KeyText.MaxGrowth * value.Length));
        int bytes = KeyText.Write(value, room[1..]);
        room[0] = room[1 + bytes] = (byte)'"';
        Length += bytes + 2;
    }

    /// <summary>Writes nothing for null, and cuts a long text as a key is cut.</summary>
    public void Text(ReadOnlySpan<byte> name, string? value)
    {
        if (value is null)
            return;
        int bytes = Encoding.UTF8.GetBytes(value.AsSpan(0, Math.Min(value.Length, Subject.MaxKeyBytes)), _text);
        Text(name, _text.AsSpan(0, Math.Min(bytes, Subject.MaxKeyBytes)));
    }

    public void Hex(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Raw(name);
        Span<byte> room = Room(2 + (2 * value.Length));
        Convert.TryToHexStringLower(value, room[1..], out int bytes);
        room[0] = room[1 + bytes] = (byte)'"';
        Length += bytes + 2;
    }

    public void Base64Text(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        Raw(name);
        Span<byte> room = Room(2 + Base64.GetMaxEncodedToUtf8Length(value.Length));
        Base64.EncodeToUtf8(value, room[1..], out _, out int bytes);
        room[0] = room[1 + bytes] = (byte)'"';
        Length += bytes + 2;
    }

    public void CutTo(int length) => Length = length;

    /// <summary>RFC 3339 in UTC, with microseconds.</summary>
    public void Time(ReadOnlySpan<byte> name, long utcTicks)
    {
        long fraction = utcTicks % TimeSpan.TicksPerSecond;
        if (utcTicks - fraction != _secondTicks)
        {
            _secondTicks = utcTicks - fraction;
            _second[0] = (byte)'"';
            new DateTime(_secondTicks, DateTimeKind.Utc).TryFormat(_second.AsSpan(1), out _, "s", CultureInfo.InvariantCulture);
        }
        Raw(name);
        Raw(_second);
        // The leading 1 keeps the zeros, and the point takes its place.
        Number(default, 1_000_000 + (fraction / TimeSpan.TicksPerMicrosecond));
        _bytes[Length - 7] = (byte)'.';
        Raw("Z\""u8);
    }

    private Span<byte> Room(int bytes)
    {
        if (_bytes.Length - Length < bytes)
            Array.Resize(ref _bytes, Math.Max(2 * _bytes.Length, Length + bytes));
        return _bytes.AsSpan(Length);
    }
}
