namespace Etcd.Encryption.Sources.Files;

/// <summary><c>file:PATH</c>. The file is read at each call, so a key can be added or removed while a member runs.</summary>
/// <param name="location">What messages call it, if not by its path.</param>
/// <param name="credential">Its name, if it is a credential of systemd.</param>
internal sealed class KeyFileSource(string path, string? location = null, string? credential = null) : IOperatorSource
{
    private readonly SecretFile _file = new(
        path, "the key file", $"check the path, or copy the file from another member; for a first key, run {KeyFile.MakeCommand(path)}")
    {
        Credential = credential,
    };

    public string Location => location ?? KeyPath.Scheme + path;

    public string? HowToCorrect() => _file.HowToCorrectCredential();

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
