using Etcd.Foundation.Health;

namespace Etcd.Encryption;

/// <summary>A data key, encrypted with one of the operator's keys.</summary>
/// <param name="KeyName">Which of them. The same on every machine that has that key, and no secret.</param>
public sealed record WrappedKey(string KeyName, byte[] Bytes);

/// <param name="Wraps">New data keys need it.</param>
public sealed record UnusableSource(string Location, bool Wraps, KeyException Failure);

/// <summary>Where the operator keeps a key: a file, Vault or a token. It encrypts only data keys. Thread-safe.</summary>
/// <remarks>Methods block, end within a time limit, and ask the source anew each time. They fail only by their token or with a
/// <see cref="KeyException"/>.</remarks>
public interface IKeySource : IDisposable
{
    /// <summary>As the operator gave it, without a secret.</summary>
    string Location { get; }

    /// <summary>How to give it the right key; null if the flag does that.</summary>
    string? HowToCorrect() => null;

    /// <summary>The name that <see cref="Wrap"/> would give.</summary>
    string ReadKeyName();

    /// <summary>Throws if the source cannot be used.</summary>
    void Probe(CancellationToken cancellationToken) => ReadKeyName();

    /// <summary>Renews the source's login, if it has one. A failure shows only in the result.</summary>
    /// <returns>What the source needs, and that expires.</returns>
    IEnumerable<Expiry> Renew(CancellationToken cancellationToken) => [];

    WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken);

    /// <returns>Null if it was wrapped with a key that this source does not have.</returns>
    byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken);
}
