namespace Etcd.Audit;

/// <summary>The audit log cannot be started or read.</summary>
/// <param name="fix">What the operator can do.</param>
public sealed class AuditException(string message, string fix, Exception? cause = null) : Exception(message, cause)
{
    public string Fix => fix;
}
