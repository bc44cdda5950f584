using System.Globalization;

namespace Etcd.Foundation;

/// <summary>Sizes for humans, in powers of 1000, as etcdctl prints them: <c>20 kB</c>, <c>6.2 MB</c>.</summary>
public static class ByteCount
{
    private static readonly string[] s_units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"];

    /// <summary>The largest first.</summary>
    private static readonly (string Name, long Bytes)[] s_exactUnits =
    [
        ("TiB", 1L << 40), ("TB", 1_000_000_000_000), ("GiB", 1 << 30), ("GB", 1_000_000_000), ("MiB", 1 << 20), ("MB", 1_000_000),
        ("KiB", 1 << 10), ("kB", 1000), ("B", 1),
    ];

    /// <summary>Reads sizes such as <c>4096</c>, <c>100MB</c> and <c>1.5 GiB</c>, in any case. The final B may be left out, as
    /// Kubernetes does.</summary>
    /// <returns>Null for any other text, and for a size that does not fit.</returns>
    public static long? Parse(string text)
    {
        int end = text.AsSpan().IndexOfAnyExcept("0123456789.") is >= 0 and var first ? first : text.Length;
        string name = text[end..].TrimStart(' ');
        long unit = Array.Find(s_exactUnits, one => IsName(one.Name) || IsName(one.Name[..^1])).Bytes;
        return unit > 0 && decimal.TryParse(text[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out decimal number)
            && number <= long.MaxValue / unit
            ? (long)(number * unit)
            : null;

        bool IsName(string known) => known.Equals(name, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>For a setting, which must not be rounded: <c>1500 MB</c>, <c>2 GiB</c>.</summary>
    public static string FormatExactly(long bytes)
    {
        (string name, long unit) = Array.Find(s_exactUnits, one => bytes % one.Bytes == 0);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / unit} {name}");
    }

    public static string Format(ulong bytes)
    {
        if (bytes < 10)
            return $"{bytes} B";
        int exponent = (int)Math.Floor(Math.Log(bytes) / Math.Log(1000));
        double value = Math.Floor((bytes / Math.Pow(1000, exponent) * 10) + 0.5) / 10;
        // Compat: rounded twice, the second time half to even, so that 20480 bytes are 20 kB.
        string number = value < 10
            ? value.ToString("0.0", CultureInfo.InvariantCulture)
            : Math.Round(value, MidpointRounding.ToEven).ToString("0", CultureInfo.InvariantCulture);
        return $"{number} {s_units[exponent]}";
    }
}
