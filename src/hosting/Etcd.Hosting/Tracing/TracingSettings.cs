namespace Etcd.Hosting.Tracing;

/// <summary>The <c>--distributed-tracing-*</c> flags.</summary>
internal sealed class TracingSettings
{
    public bool IsOn { get; set; }

    /// <summary><c>host:port</c> of a collector that speaks OTLP over gRPC.</summary>
    public string Address { get; set; } = "localhost:4317";

    public string ServiceName { get; set; } = "etcd";

    /// <summary>Tells this member's traces from those of the others; may be empty.</summary>
    public string InstanceId { get; set; } = "";

    /// <summary>Calls to trace of a million that come without a trace of their own.</summary>
    public int SamplesPerMillion { get; set; }
}
