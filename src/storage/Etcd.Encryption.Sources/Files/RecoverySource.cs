namespace Etcd.Encryption.Sources.Files;

/// <summary>The public half of the recovery key: it wraps, and opens nothing.</summary>
internal sealed class RecoverySource(string path) : IKeySource
{
    private readonly SecretFile _file = new(path, "the recovery key file", "check the path, or copy the file from another member");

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
