namespace Etcd.Encryption.Sources.Files;

/// <summary><c>file:PATH</c>. The file is read at each call, so a key can be added or removed while a member runs.</summary>
/// <param name="given">The source as the operator wrote it.</param>
internal sealed class KeyFileSource(string path, string? given = null) : IOperatorSource
{
    private readonly SecretFile _file =
        new(path, "the key file", $"check the path, or copy the file from another member; for a first key, run {KeyFile.MakeCommand(path)}");

    /// <summary>The path of a credential's copy in memory would mean nothing to the operator.</summary>
    public string Location => given is not null && path.StartsWith("/proc/self/fd/", StringComparison.Ordinal) ? given : KeyPath.Scheme + path;

    public bool IsRecoveryKey() => KeyFile.Read(_file) is [RsaKey];

    public string ReadKeyName() => KeyFile.Read(_file)[0].Name;

    public WrappedKey Wrap(byte[] dataKey, CancellationToken cancellationToken)
    {
        IFileKey key = KeyFile.Read(_file)[0];
        return new WrappedKey(key.Name, key.Wrap(dataKey));
    }

    public byte[]? TryUnwrap(WrappedKey wrapped, CancellationToken cancellationToken) =>
        KeyFile.Read(_file).FirstOrDefault(key => key.Name == wrapped.KeyName)?.TryUnwrap(wrapped.Bytes);

    public void Review(IEnumerable<string> dataDirectories, Action<string, string> warn)
    {
        if (IsRecoveryKey())
            warn($"the private recovery key {path} is on this member", "remove it once `etcdctl encryption status` says done");
        _file.WarnIfExposed(dataDirectories, warn);
    }

    public void Dispose()
    {
    }
}
