using System.Buffers.Text;
using Etcd.Audit.Format;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Audit.Reading;

/// <summary>Puts the names back into sealed lines. It must get the lines of each file in their order.</summary>
/// <param name="openKey">Gets an envelope and the name of its file. It is called only for a line that is asked for.</param>
internal sealed class NameOpener(Func<byte[], string, DataKey> openKey)
{
    private byte[]? _envelope;
    private DataKey? _key;
    private bool _isLocked;

    /// <summary>Why the first envelope that could not be opened was not.</summary>
    public KeyException? Failure { get; private set; }

    /// <summary>The lines whose names need a key that is missing.</summary>
    public long Locked { get; private set; }

    public bool HasOpenedAny { get; private set; }

    /// <summary>Notes the envelope of a line, which may be the only one for the lines after it.</summary>
    /// <exception cref="AuditException">It has a newer format.</exception>
    public void Follow(AuditLine line, Place place)
    {
        if (line.Text("envelope") is not [_, ..] envelope)
            return;
        if (line.Number("sealing") is > SealedNames.Version and var version)
            throw new AuditException($"{place} has sealed names of version {version}", "use a newer etcdutl");
        (_envelope, _key, _isLocked) = (Decode(envelope), null, false);
    }

    /// <returns>The line as it would be with plain names; null if they cannot be decrypted because the log was altered. A line
    /// whose key is missing is returned without its names.</returns>
    public AuditLine? Open(AuditLine line, Place place)
    {
        if (line.Text("sealed") is not [_, ..] text)
            return line;
        DataKey? key = FindKey(place);
        if (_isLocked)
        {
            Locked++;
            return line;
        }
        ReadOnlySpan<byte> bytes = line.Bytes.Span;
        int start = bytes.IndexOf(line.Text("envelope") is "" ? ",\"sealed\":"u8 : ",\"sealing\":"u8), end = bytes.LastIndexOf(",\"prev\":"u8);
        return start >= 0 && end > start && Decode(text) is { } record && key is not null
            && SealedNames.Decrypt(key, record, line.Sequence) is { } fields
            ? AuditLine.Parse([.. bytes[..start], .. fields, .. bytes[end..]])
            : null;
    }

    private static byte[]? Decode(string text) => Base64.IsValid(text) ? Convert.FromBase64String(text) : null;

    private DataKey? FindKey(Place place)
    {
        try
        {
            _key ??= _envelope is null || _isLocked ? null : openKey(_envelope, place.File);
            HasOpenedAny |= _key is not null;
            return _key;
        }
        catch (KeyException failure) when (failure.Error == KeyError.Wrong)
        {
            (Failure, _isLocked) = (Failure ?? failure, true);
            return null;
        }
        catch (CorruptException)
        {
            return null;
        }
    }
}
