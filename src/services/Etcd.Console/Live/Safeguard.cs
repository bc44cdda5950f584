namespace Etcd.Console.Live;

/// <summary>How the cluster's authentication, backup, encryption or certificates stand.</summary>
/// <param name="Seen">The evidence, without a full stop. Every user may read it.</param>
internal sealed record Safeguard(string Name, SafeguardState State, string Seen);

internal enum SafeguardState
{
    Ok,
    Off,
    Unknown,
    Warning,
    Error,
}
