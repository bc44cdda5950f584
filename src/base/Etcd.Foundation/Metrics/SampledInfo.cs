namespace Etcd.Foundation.Metrics;

/// <summary>Gauges whose value is always 1 and whose labels carry the information, asked for at each scrape. No line while there is nothing to say.</summary>
internal sealed class SampledInfo(MetricDescription description, Func<IEnumerable<string[]>> sample) : IMetricFamily
{
    public MetricDescription Description => description;

    public void Write(ExpositionWriter output)
    {
        string[][] rows = [.. sample()];
        if (rows.Length == 0)
            return;
        output.WriteFamily(description);
        foreach (string[] values in rows)
            output.WriteSample(description.Name, ExpositionWriter.Labels(description.Labels, values), 1);
    }
}
