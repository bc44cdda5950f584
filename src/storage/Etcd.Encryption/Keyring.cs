using System.Collections.Concurrent;
using Etcd.Cryptography;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Threading;

namespace Etcd.Encryption;

/// <summary>The operator's keys, and the data keys that they have opened. Thread-safe; a method that asks a source blocks.</summary>
public sealed class Keyring : IDisposable
{
    private readonly Lazy<IReadOnlyList<IKeySource>> _sources;
    private readonly IKeySource? _recovery;
    private readonly Func<int, byte[]> _random;
    private readonly ConcurrentDictionary<string, DataKey> _opened = new();
    private volatile DataKey? _current;

    /// <param name="sources">The first wraps new data keys, and all may open old ones.</param>
    /// <param name="recovery">Wraps each new data key, too. Its private half is kept elsewhere.</param>
    /// <param name="random">Null, except in the simulator.</param>
    public Keyring(IReadOnlyList<IKeySource> sources, IKeySource? recovery = null, Func<int, byte[]>? random = null) =>
        (_sources, _recovery, _random) = (new(sources), recovery, random ?? SecureRandom.GetBytes);

    private Keyring(Func<Keyring> open) => (_sources, _random) = (new(() => open().Sources), SecureRandom.GetBytes);

    /// <summary>Opens nothing and encrypts nothing.</summary>
    public static Keyring None { get; } = new([]);

    public bool IsEmpty => Sources.Count == 0;

    /// <summary>Of the source that wraps; null if there is none.</summary>
    public string? Location => IsEmpty ? null : Sources[0].Location;

    public bool HasRecoveryKey => _recovery is not null;

    /// <summary>Whether a start may succeed although a source cannot be used.</summary>
    public bool HasSeveralSources => Sources.Count > 1 || HasRecoveryKey;

    /// <summary>What new files are encrypted with; null leaves them plain.</summary>
    public DataKey? Current => _current;

    /// <summary>A keyring with the sources of one that is slow to find. Plain data does not need them.</summary>
    public static Keyring WhenNeeded(Func<Keyring> open) => new(open);

    /// <summary>Makes a key the <see cref="Current"/> one.</summary>
    public void Use(DataKey key)
    {
        Invariant.Holds(!IsEmpty, "an empty keyring encrypts nothing");
        _current = key;
    }

    /// <summary>A keyring that asks the sources again for every data key, as another process would. It shares them: do not dispose
    /// it.</summary>
    public Keyring WithoutCache() => new(Sources, _recovery, _random) { _current = _current };

    /// <summary>Makes a data key, and checks that it can be opened again.</summary>
    /// <exception cref="KeyException">A source cannot be used.</exception>
    public DataKey Create(DateTimeOffset now, CancellationToken cancellationToken)
    {
        byte[] secret = _random(DataKey.Bytes);
        WrappedKey[] wrapped = [.. Wrapping.Select(source => source.Wrap(secret, cancellationToken))];
        var key = new DataKey(secret, new Envelope(Envelope.OwnVersion, DataKey.IdOf(secret), now, wrapped), _random);
        // A policy may allow encrypting and not decrypting, which would show only at the next start.
        Check(key.Envelope, "a new data key", cancellationToken);
        return _opened[key.Id] = key;
    }

    /// <summary>The data key that a starting member writes with: a new one if it has none, or if the operator's keys have changed.
    /// </summary>
    /// <param name="stored">The key that it has written with, and has opened again. It stays while a source that wraps cannot be used.
    /// </param>
    /// <exception cref="KeyException">No source opens the stored key any more, or there is none and a new one cannot be made.</exception>
    public DataKey KeepOrCreate(DataKey? stored, DateTimeOffset now, CancellationToken cancellationToken)
    {
        try
        {
            return stored is not null && IsUpToDate(stored) ? stored : Create(now, cancellationToken);
        }
        catch (KeyException) when (stored is not null && HasSeveralSources)
        {
            Check(stored.Envelope, "this member's data", cancellationToken);
            return stored;
        }
    }

    /// <summary>Asks each of several sources whether it can be used. A lone source is not asked, because <see cref="Check"/> does that.
    /// </summary>
    public List<UnusableSource> FindUnusable(CancellationToken cancellationToken)
    {
        ThreadRules.AssertMayBlock("a key source is asked");
        List<UnusableSource> found = [];
        foreach (IKeySource source in (Sources.Count > 1 ? Sources : []).Append(_recovery).OfType<IKeySource>())
        {
            try
            {
                source.Probe(cancellationToken);
            }
            catch (KeyException failure)
            {
                found.Add(new(source.Location, Wrapping.Contains(source), failure));
            }
        }
        return found;
    }

    /// <inheritdoc cref="IKeySource.Renew"/>
    public IReadOnlyList<Expiry> Renew(CancellationToken cancellationToken) =>
        [.. Sources.SelectMany(source => source.Renew(cancellationToken)).DistinctBy(static one => (one.What, one.Cause, one.Fix))];

    /// <summary>The data key of a file. The sources are asked once for each.</summary>
    /// <param name="header">As <see cref="DataKey.Header"/>.</param>
    /// <param name="path">Of the file, for messages.</param>
    /// <exception cref="KeyException">No key, the wrong key, or a source cannot be used.</exception>
    /// <exception cref="CorruptException">The header is damaged.</exception>
    public DataKey Open(ReadOnlySpan<byte> header, string path, CancellationToken cancellationToken = default)
    {
        var envelope = Envelope.Parse(header, path);
        return _opened.TryGetValue(envelope.Id, out DataKey? known)
            ? known
            : _opened.GetOrAdd(envelope.Id, new DataKey(Unwrap(envelope, path, cancellationToken), envelope, _random));
    }

    /// <summary>Asks the sources whether they still open a key, as the next start will.</summary>
    /// <param name="what">For messages.</param>
    /// <exception cref="KeyException">They do not.</exception>
    public void Check(Envelope envelope, string what, CancellationToken cancellationToken) => Unwrap(envelope, what, cancellationToken);

    /// <summary>Whether a key is wrapped for exactly the keys that a new one would be wrapped for.</summary>
    /// <exception cref="KeyException">A source cannot be used.</exception>
    public bool IsUpToDate(DataKey key) =>
        key.Envelope.Keys.Select(static wrapped => wrapped.KeyName).SequenceEqual(Wrapping.Select(static source => source.ReadKeyName()));

    public void Dispose()
    {
        foreach (IKeySource source in _sources.IsValueCreated ? Sources : [])
            source.Dispose();
        _recovery?.Dispose();
    }

    private IReadOnlyList<IKeySource> Sources => _sources.Value;

    private IEnumerable<IKeySource> Wrapping => _recovery is null ? [Sources[0]] : [Sources[0], _recovery];

    private byte[] Unwrap(Envelope envelope, string path, CancellationToken cancellationToken)
    {
        ThreadRules.AssertMayBlock("a key source is asked");
        string needed = string.Join(" or ", envelope.Keys.Select(static wrapped => wrapped.KeyName));
        if (IsEmpty)
        {
            throw new KeyException(KeyError.Missing, $"{path} is encrypted, and no key was given",
                $"give the source of {needed} with --encryption-key: file:PATH, vault:MOUNT/KEY or pkcs11:…");
        }
        KeyException? unusable = null;
        foreach (IKeySource source in Sources)
        {
            try
            {
                if (TryUnwrap(source, envelope, cancellationToken) is { } secret)
                    return secret;
            }
            catch (KeyException failure)
            {
                // Another source may have the key, too. If none has, a start waits for one that may come back.
                if (unusable is null || (unusable.Error != KeyError.Unavailable && failure.Error == KeyError.Unavailable))
                    unusable = failure;
            }
        }
        throw unusable ?? new KeyException(
            KeyError.Wrong,
            $"wrong encryption key: {path} needs {needed}, and {string.Join(", ", Sources.Select(static source => source.Location))} "
            + (Sources.Any(source => envelope.Keys.Any(wrapped => wrapped.KeyName == source.Location))
                ? "has another key under that name"
                : "does not have it"),
            Sources[0].HowToCorrect()
            ?? "give that key with --encryption-key; "
            + "to change the key, give the new one, a comma and the old one, or two lines in one file");
    }

    private static byte[]? TryUnwrap(IKeySource source, Envelope envelope, CancellationToken cancellationToken) => envelope.Keys
        .Select(wrapped => source.TryUnwrap(wrapped, cancellationToken))
        .FirstOrDefault(secret => secret is { Length: DataKey.Bytes } && DataKey.IdOf(secret) == envelope.Id);
}
