namespace Etcd.Encryption.Sources.Files;

/// <summary>A key that was read from a file.</summary>
internal interface IFileKey
{
    /// <summary>A fingerprint, so it does not depend on the file's path or encoding.</summary>
    string Name { get; }

    byte[] Wrap(byte[] dataKey);

    /// <returns>Null if the bytes were not made with this key.</returns>
    byte[]? TryUnwrap(byte[] wrapped);
}
