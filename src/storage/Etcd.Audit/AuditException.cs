using Etcd.Foundation.Remedies;

namespace Etcd.Audit;

/// <summary>The audit log cannot be started or read.</summary>
public sealed class AuditException(string message, string fix, Exception? cause = null) : FixableException(message, fix, cause);
