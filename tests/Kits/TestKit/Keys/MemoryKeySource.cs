using System.Security.Cryptography;
using System.Text;
using Etcd.Encryption;

namespace Etcd.TestKit.Keys;

/// <summary>An operator's key that is nothing but its name. The same data key is always wrapped into the same bytes.</summary>
public sealed class MemoryKeySource(string name = "first") : IKeySource
{
    public string Location => $"memory:{Name}";

    /// <summary>Another name is another key, as when a key file is replaced.</summary>
    public string Name { get; set; } = name;

    public bool IsSealed { get; set; }

    /// <summary>A keyring that has a current key.</summary>
    public static Keyring NewKeyring(string name = "first")
    {
        var keys = new Keyring([new MemoryKeySource(name)]);
        keys.Use(keys.Create(DateTimeOffset.UnixEpoch, default));
        return keys;
    }

    public string ReadKeyName() => Name;

    public void Probe(CancellationToken cancellationToken) => Mask([]);

    public WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken) => new(Name, Mask(dataKey));

    public byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken) =>
        wrapped.KeyName == Name ? Mask(wrapped.Bytes) : null;

    public void Dispose()
    {
    }

    private byte[] Mask(byte[] bytes) => IsSealed
        ? throw new KeyException(KeyError.Unavailable, $"{Location} is sealed", "unseal it")
        : [.. bytes.Zip(SHA256.HashData(Encoding.UTF8.GetBytes(Name)), static (x, y) => (byte)(x ^ y))];
}
