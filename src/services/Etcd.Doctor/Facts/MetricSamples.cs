using System.Buffers;
using System.Globalization;
using System.Text;

namespace Etcd.Doctor.Facts;

/// <summary>One answer of <c>/metrics</c> (Prometheus' text format).</summary>
public sealed class MetricSamples
{
    // No count or size is larger, and sums of such numbers stay finite, as JSON needs them.
    private const double Largest = 1e20;

    private readonly Dictionary<string, List<MetricSample>> _families;

    private MetricSamples(Dictionary<string, List<MetricSample>> families) => _families = families;

    public static MetricSamples None { get; } = new([]);

    public bool IsEmpty => _families.Count == 0;

    /// <summary>Go's etcd lacks this metric, and every release of this server has it.</summary>
    internal bool IsOfThisServer => _families.ContainsKey("etcd_disk_backend_near_quota");

    /// <summary>Reads UTF-8.</summary>
    public static MetricSamples Parse(ReadOnlySpan<byte> text)
    {
        // A server does this every second. Strings of this size would be large objects, which only a full collection frees.
        char[] characters = ArrayPool<char>.Shared.Rent(text.Length);
        try
        {
            return Parse(characters.AsSpan(0, Encoding.UTF8.GetChars(text, characters)));
        }
        finally
        {
            ArrayPool<char>.Shared.Return(characters);
        }
    }

    /// <summary>Reads a text. Lines that are not samples are passed over, because a member may have any version.</summary>
    public static MetricSamples Parse(ReadOnlySpan<char> text)
    {
        var families = new Dictionary<string, List<MetricSample>>(StringComparer.Ordinal);
        var byName = families.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (ReadOnlySpan<char> line in text.EnumerateLines())
        {
            if (line.IsEmpty || line[0] == '#')
                continue;
            int labelsAt = line.IndexOf('{'), nameEnd = labelsAt >= 0 ? labelsAt : line.IndexOf(' ');
            int labelsEnd = labelsAt >= 0 ? line.LastIndexOf('}') : nameEnd - 1;
            if (nameEnd <= 0 || labelsEnd < nameEnd - 1)
                continue;
            ReadOnlySpan<char> value = line[(labelsEnd + 1)..].Trim();
            int end = value.IndexOf(' '); // A time stamp may follow.
            if (!TryParse(end < 0 ? value : value[..end], out double number) || number is not (>= -Largest and <= Largest))
                continue;
            if (!byName.TryGetValue(line[..nameEnd], out List<MetricSample>? samples))
                byName[line[..nameEnd]] = samples = [];
            samples.Add(new MetricSample(labelsAt >= 0 ? line[(labelsAt + 1)..labelsEnd].ToString() : "", number));
        }
        return new MetricSamples(families);
    }

    public IReadOnlyList<MetricSample> All(string name) => _families.TryGetValue(name, out List<MetricSample>? samples) ? samples : [];

    /// <summary>A label of the first sample; empty if there is none.</summary>
    public string Label(string name, string label) => All(name) is [var first, ..] ? first.Label(label) : "";

    /// <summary>The sum over all labels; 0 if there is none.</summary>
    public double Sum(string name) => All(name).Sum(static sample => sample.Value);

    /// <summary>The value below which a part of a histogram's observations lies, as Prometheus estimates it.</summary>
    /// <param name="quantile">0 to 1.</param>
    /// <param name="earlier">Only what was observed after this answer counts; null: all since the member started.</param>
    /// <returns>Null if nothing was observed.</returns>
    public double? Quantile(string name, double quantile, MetricSamples? earlier = null)
    {
        Dictionary<double, double> before = (earlier?.All(name + "_bucket") ?? []).GroupBy(static sample => sample.UpperBound).ToDictionary(static bucket => bucket.Key, static bucket => bucket.Sum(static sample => sample.Value));
        (double Bound, double Count)[] buckets = [.. All(name + "_bucket")
            .GroupBy(static sample => sample.UpperBound)
            .Select(bucket => (bucket.Key, bucket.Sum(static sample => sample.Value) - before.GetValueOrDefault(bucket.Key)))
            .OrderBy(static bucket => bucket.Key)];
        if (buckets.Length == 0 || buckets[^1].Count <= 0)
            return null;
        double rank = quantile * buckets[^1].Count, lower = 0, below = 0;
        foreach ((double bound, double count) in buckets)
        {
            if (count >= rank)
                return double.IsPositiveInfinity(bound) ? lower : lower + ((bound - lower) * (rank - below) / Math.Max(count - below, 1));
            (lower, below) = (bound, count);
        }
        return lower;
    }

    internal static bool TryParse(ReadOnlySpan<char> text, out double number)
    {
        number = double.PositiveInfinity;
        return text is "+Inf" || double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out number);
    }
}

/// <param name="Labels">As they stand between the braces.</param>
public readonly record struct MetricSample(string Labels, double Value)
{
    /// <summary>Of a histogram's bucket.</summary>
    internal double UpperBound => MetricSamples.TryParse(Label("le"), out double bound) ? bound : double.PositiveInfinity;

    /// <summary>The value of a label; empty if there is none.</summary>
    public string Label(string name)
    {
        int at = Labels.StartsWith(name + "=\"", StringComparison.Ordinal) ? 0 : Labels.IndexOf($",{name}=\"", StringComparison.Ordinal);
        if (at < 0)
            return "";
        var value = new StringBuilder();
        for (int i = Labels.IndexOf('"', at) + 1; i < Labels.Length && Labels[i] != '"'; i++)
            value.Append(Labels[i] != '\\' || i + 1 == Labels.Length ? Labels[i] : Labels[++i] == 'n' ? '\n' : Labels[i]);
        return value.ToString();
    }
}
