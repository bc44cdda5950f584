namespace Etcd.Foundation.Metrics;

/// <summary>Counters or gauges with one label, whose values are asked for at each scrape.</summary>
internal sealed class SampledCounters(MetricDescription description, Func<IEnumerable<(string[], double)>> sample) : IMetricFamily
{
    public MetricDescription Description => description;

    public void Write(ExpositionWriter output)
    {
        output.WriteFamily(description);
        foreach ((string[] labels, double value) in sample())
            output.WriteSample(description.Name, ExpositionWriter.Labels(description.Labels, labels), value);
    }
}
