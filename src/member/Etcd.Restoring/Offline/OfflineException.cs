using Etcd.Foundation.Remedies;

namespace Etcd.Restoring.Offline;

/// <summary>A request that cannot be met; nothing that was there before has changed. The fix is empty if the message says it.</summary>
public sealed class OfflineException(string message, string fix = "", Exception? cause = null) : FixableException(message, fix, cause);
