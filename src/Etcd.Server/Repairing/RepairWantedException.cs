namespace Etcd.Server.Repairing;

/// <summary>A start wants another member's state before it tries its own files, but does not depend on it.</summary>
internal sealed class RepairWantedException(string message) : Exception(message);
