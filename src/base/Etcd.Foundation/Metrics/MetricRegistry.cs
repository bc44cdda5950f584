using System.Buffers;
using System.Collections.Concurrent;

namespace Etcd.Foundation.Metrics;

/// <summary>All metrics of one member, and their Prometheus text form.</summary>
/// <remarks>Thread-safe. One registry per member, so that several members in one process do not mix.</remarks>
public sealed class MetricRegistry
{
    private readonly ConcurrentDictionary<string, IMetricFamily> _families = new(StringComparer.Ordinal);
    private long _scrapes;

    /// <summary>The <c>Content-Type</c> of <see cref="WriteText"/>.</summary>
    public const string TextContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>In the order of their names, also those that have no value yet.</summary>
    public IEnumerable<MetricDescription> Descriptions =>
        _families.Values.Select(static family => family.Description).OrderBy(static metric => metric.Name, StringComparer.Ordinal);

    /// <exception cref="ArgumentException">The name is taken; so for all methods that add a metric.</exception>
    public Counter AddCounter(string name, string help) => AddCounterFamily(name, help).With();

    public MetricFamily<Counter> AddCounterFamily(string name, string help, params string[] labelNames) =>
        Register(new MetricFamily<Counter>(
            new MetricDescription(name, "counter", help, labelNames), static () => new Counter(),
            static (output, name, labels, counter) => output.WriteSample(name, labels, counter.Value)));

    public Gauge AddGauge(string name, string help) => AddGaugeFamily(name, help).With();

    public MetricFamily<Gauge> AddGaugeFamily(string name, string help, params string[] labelNames) =>
        Register(new MetricFamily<Gauge>(
            new MetricDescription(name, "gauge", help, labelNames), static () => new Gauge(),
            static (output, name, labels, gauge) => output.WriteSample(name, labels, gauge.Value)));

    /// <param name="upperBounds">Ascending; see <see cref="Buckets"/>.</param>
    public Histogram AddHistogram(string name, string help, double[] upperBounds) => AddHistogramFamily(name, help, upperBounds).With();

    /// <inheritdoc cref="AddHistogram"/>
    public MetricFamily<Histogram> AddHistogramFamily(string name, string help, double[] upperBounds, params string[] labelNames) =>
        Register(new MetricFamily<Histogram>(
            new MetricDescription(name, "histogram", help, labelNames), () => new Histogram(upperBounds),
            static (output, name, labels, histogram) => output.WriteHistogram(name, labels, histogram)));

    /// <summary>As <see cref="AddHistogramFamily"/>, but the same family for everybody who asks for the name.</summary>
    public MetricFamily<Histogram> ShareHistogramFamily(string name, string help, double[] upperBounds, params string[] labelNames) =>
        _families.TryGetValue(name, out IMetricFamily? family) ? (MetricFamily<Histogram>)family : AddHistogramFamily(name, help, upperBounds, labelNames);

    /// <summary>A gauge whose value somebody else already knows.</summary>
    /// <param name="sample">Called on the scraping thread; fast, and never throws.</param>
    public void AddSampledGauge(string name, string help, Func<double> sample) =>
        Register(new SampledMetric(new MetricDescription(name, "gauge", help), sample));

    /// <summary>A counter whose value somebody else already knows.</summary>
    /// <inheritdoc cref="AddSampledGauge"/>
    public void AddSampledCounter(string name, string help, Func<double> sample) =>
        Register(new SampledMetric(new MetricDescription(name, "counter", help), sample));

    /// <summary>Counters with one label whose values somebody else already knows.</summary>
    /// <inheritdoc cref="AddSampledGauge"/>
    public void AddSampledCounters(string name, string help, string labelName, Func<IEnumerable<(string Label, double Value)>> sample) =>
        Register(new SampledCounters(new MetricDescription(name, "counter", help, labelName), () => sample().Select(AsRow)));

    /// <summary>The same for gauges.</summary>
    /// <inheritdoc cref="AddSampledGauge"/>
    public void AddSampledGauges(string name, string help, string labelName, Func<IEnumerable<(string Label, double Value)>> sample) =>
        AddSampledGauges(name, help, [labelName], () => sample().Select(AsRow));

    /// <summary>The same with several labels.</summary>
    /// <inheritdoc cref="AddSampledGauge"/>
    public void AddSampledGauges(string name, string help, string[] labelNames, Func<IEnumerable<(string[] Labels, double Value)>> sample) =>
        Register(new SampledCounters(new MetricDescription(name, "gauge", help, labelNames), sample));

    /// <summary>A gauge that is 1 and says something in its labels.</summary>
    /// <param name="labelNames">Of every row.</param>
    /// <param name="sample">The rows of the moment, each with a value per label. As for <see cref="AddSampledGauge"/>.</param>
    public void AddSampledInfo(string name, string help, string[] labelNames, Func<IEnumerable<string[]>> sample) =>
        Register(new SampledInfo(new MetricDescription(name, "gauge", help, labelNames), sample));

    /// <summary>Wraps a sample that several metrics show, so that a scrape takes it once and the metrics agree.</summary>
    public Func<T> OncePerScrape<T>(Func<T> sample)
    {
        Sampled<T>? last = null;
        return () =>
        {
            long scrape = Interlocked.Read(ref _scrapes);
            Sampled<T>? taken = last;
            if (taken?.Scrape != scrape)
                last = taken = new(scrape, sample());
            return taken.Value;
        };
    }

    /// <summary>Writes everything in the Prometheus text format 0.0.4, families in the order of their names.</summary>
    public void WriteText(IBufferWriter<byte> output)
    {
        Interlocked.Increment(ref _scrapes);
        var writer = new ExpositionWriter(output);
        foreach (IMetricFamily family in _families.Values.OrderBy(family => family.Description.Name, StringComparer.Ordinal))
            family.Write(writer);
    }

    private static (string[], double) AsRow((string Label, double Value) sample) => ([sample.Label], sample.Value);

    private TFamily Register<TFamily>(TFamily family)
        where TFamily : IMetricFamily => _families.TryAdd(family.Description.Name, family)
            ? family
            : throw new ArgumentException($"metric {family.Description.Name} is registered twice");

    private sealed record Sampled<T>(long Scrape, T Value);
}
