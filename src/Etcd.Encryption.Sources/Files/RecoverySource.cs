namespace Etcd.Encryption.Sources.Files;

/// <summary>The public half of the recovery key: it wraps, and opens nothing.</summary>
internal sealed class RecoverySource : IKeySource
{
    private readonly SecretFile _file;

    /// <exception cref="KeyException">The file holds no usable key.</exception>
    public RecoverySource(string path)
    {
        _file = new SecretFile(path, "the recovery key file", "check the path, or copy the file from another member");
        Read();
    }

    public string Location => KeyPath.Scheme + _file.Path;

    public string ReadKeyName() => Read().Name;

    public WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken)
    {
        RsaKey key = Read();
        return new WrappedKey(key.Name, key.Wrap(dataKey));
    }

    public byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken) => null;

    public void Dispose()
    {
    }

    private RsaKey Read() => RsaKey.ReadPublic(_file.ReadText(), _file);
}
