using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Etcd.Cryptography.EncryptedKeys;
using Etcd.Foundation;
using Etcd.Foundation.Files;

namespace Etcd.Encryption;

/// <summary>The format of sealed key files, and the data keys that open them (docs/formats/encryption.md#sealed-keys).</summary>
/// <remarks>Thread-safe. A handshake may read a key file, and must not wait for Vault. So in a member only <see cref="Unlock"/> and
/// <see cref="EnsureKey"/> ask the key source.</remarks>
public sealed class KeySeal(Keyring keys, bool isOn, TimeProvider clock) : IKeySeal
{
    private const byte Version = 1;

    private static readonly byte[] s_context = "sealed key 1"u8.ToArray();

    private readonly ConcurrentDictionary<string, DataKey> _unlocked = new(StringComparer.Ordinal);
    private volatile DataKey? _current;

    public Keyring Keys => keys;

    public bool IsOn => isOn;

    /// <summary>Set for a command. Any method may then wait for the key source, and throw a <see cref="KeyException"/>.</summary>
    public bool MayBlock { get; init; }

    /// <summary>Gets the data key of a sealed file, and keeps it for <see cref="Open"/>.</summary>
    /// <exception cref="KeyException">The sources do not open it, or it has a newer format.</exception>
    /// <exception cref="CorruptException">It is damaged.</exception>
    public DataKey Unlock(byte[] content, string path, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> header = Parse(content, path).Header;
        string id = Envelope.Parse(header.Span, path).Id;
        return _unlocked.TryGetValue(id, out DataKey? known) ? known : _unlocked[id] = keys.Open(header.Span, path, cancellationToken);
    }

    /// <summary>Makes a data key for new files, unless there is one.</summary>
    /// <exception cref="KeyException">A source cannot be used.</exception>
    public void EnsureKey(CancellationToken cancellationToken)
    {
        if (_current is null)
            Use(keys.Create(clock.GetUtcNow(), cancellationToken));
    }

    /// <summary>Makes a data key the one that seals.</summary>
    public void Use(DataKey key) => _current = _unlocked[key.Id] = key;

    public byte[] Seal(byte[] plain)
    {
        if (MayBlock)
            EnsureKey(CancellationToken.None);
        List<byte> body = [Version];
        DataKey key = _current ?? throw new InvalidOperationException("There is no data key to seal with.");
        foreach (ReadOnlyMemory<byte> piece in EncryptedDocument.Encrypt(key, s_context, plain.Length, [plain]))
            body.AddRange(piece.Span);
        return Encoding.ASCII.GetBytes(PemEncoding.WriteString(KeyProtection.SealedLabel, [.. body]) + "\n");
    }

    public byte[] Open(byte[] content, string path)
    {
        try
        {
            EncryptedDocument document = Parse(content, path);
            DataKey key = MayBlock ? Unlock(content, path, CancellationToken.None)
                : _unlocked.GetValueOrDefault(Envelope.Parse(document.Header.Span, path).Id) ?? throw new CryptographicException(
                    "is sealed with a data key that this member has not opened: see etcdctl encryption status");
            byte[] plain = new byte[document.PlainBytes];
            document.Decrypt(key, s_context, plain);
            return plain;
        }
        catch (CorruptException damage)
        {
            throw new CryptographicException("is sealed, and was altered or cut off", damage);
        }
        catch (KeyException newer) when (!MayBlock)
        {
            throw new CryptographicException($"is sealed in a newer format: {newer.Fix}", newer);
        }
    }

    private static EncryptedDocument Parse(byte[] content, string path)
    {
        string text = TextFile.DecodePem(content);
        if (!PemEncoding.TryFind(text, out PemFields block) || Convert.FromBase64String(text[block.Base64Data]) is not [_, ..] body)
            throw new CorruptException(path, -1, "the sealed key was altered or cut off");
        return body[0] == Version ? EncryptedDocument.Parse(body.AsMemory(1), path) : throw new KeyException(
            KeyError.Invalid, $"{path} has version {body[0]} of the sealed format, and this program reads {Version}",
            "use the version of etcd that wrote it, or a newer one");
    }
}
