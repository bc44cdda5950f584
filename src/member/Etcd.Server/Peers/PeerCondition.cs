namespace Etcd.Server.Peers;

/// <summary>What one member sees of another, or of itself.</summary>
/// <param name="ConnectedFor">For how long it has responded without a failure; null if it does not respond.</param>
/// <param name="IsOurs">False if it runs Go's etcd; null until it has said on its present connection.</param>
public readonly record struct PeerCondition(TimeSpan? ConnectedFor, bool? IsOurs);
