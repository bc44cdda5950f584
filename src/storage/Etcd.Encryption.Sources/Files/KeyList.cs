using System.Text;

namespace Etcd.Encryption.Sources.Files;

/// <summary>The keys of a key file, in their order, for a command that changes them. The first encrypts.</summary>
public sealed class KeyList
{
    private readonly string[] _lines;

    private KeyList(IEnumerable<string> lines) => _lines = [.. lines.Distinct()];

    public static KeyList Empty { get; } = new([]);

    /// <summary>The keys' public names, as <c>etcdctl encryption status</c> shows them.</summary>
    public string[] Names => [.. _lines.Select(static line => new AesKey(Convert.FromHexString(line)).Name)];

    /// <param name="origin">Where the content is from, for messages.</param>
    /// <exception cref="KeyException">It has anything other than keys for daily use.</exception>
    public static KeyList Parse(byte[] content, string origin) => new(
        KeyFile.Read(new SecretFile(origin, "the key in", "") { Content = content }).Select(key => key is AesKey daily
            ? daily.Hex
            : throw Invalid.Key($"{origin} is a private recovery key", "give a key for daily use")));

    /// <summary>These keys, followed by those that only the other list has.</summary>
    public KeyList Before(KeyList others) => new(_lines.Concat(others._lines));

    public bool Includes(KeyList others) => !others._lines.Except(_lines).Any();

    public byte[] ToFile() => Encoding.ASCII.GetBytes(string.Concat(_lines.Select(static line => line + "\n")));
}
