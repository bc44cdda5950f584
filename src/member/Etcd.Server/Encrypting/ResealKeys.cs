using Etcd.Encryption;

namespace Etcd.Server.Encrypting;

/// <summary>Seals those of a member's private keys that do not have its current data key. It may wait for the key source.</summary>
/// <returns>The files that it could not seal.</returns>
public delegate IReadOnlyList<SealFailure> ResealKeys(DataKey current, CancellationToken stopping);

/// <param name="IsPlain">Otherwise it has another data key.</param>
public sealed record SealFailure(string Path, bool IsPlain, EncryptionProblem Problem);
