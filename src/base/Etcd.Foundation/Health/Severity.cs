namespace Etcd.Foundation.Health;

/// <summary>How a check came out, in every report. The numbers are the values of the metric <c>etcd_health_check</c>.</summary>
public enum Severity
{
    Ok = 0,

    /// <summary>It could not be checked. That never counts as healthy.</summary>
    Unknown = 1,

    /// <summary>It works, and will fail if nobody acts.</summary>
    Warning = 2,

    /// <summary>It does not work.</summary>
    Error = 3,
}
