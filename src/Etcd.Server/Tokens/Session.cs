namespace Etcd.Server.Tokens;

/// <summary>A login whose token a log-out can end.</summary>
/// <param name="Digest">Of the token's random half.</param>
/// <param name="IsOpenHere">If not, other members may still honour it: a restart, a snapshot and idleness end it at one member.</param>
internal sealed record Session(string Digest, bool IsOpenHere);
