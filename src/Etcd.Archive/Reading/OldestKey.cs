using Etcd.Archive.Format;
using Etcd.Encryption;
using Etcd.Foundation;

namespace Etcd.Archive.Reading;

/// <summary>Whether the operator's keys still open the oldest encrypted base, which is the first to need a former key.</summary>
public static class OldestKey
{
    /// <summary>Reads the start of one object, and asks the key's source. That blocks.</summary>
    /// <returns>Null if they open it, and also if the source does not respond or the object is damaged: other checks report those.</returns>
    public static async Task<KeyException?> CheckAsync(Timeline timeline, Keyring keys, CancellationToken cancellationToken)
    {
        if (keys.IsEmpty || timeline.Bases.FirstOrDefault(static each => each.KeyNames is not null) is not { } oldest)
            return null;
        string name = timeline.Reader.Names.Part(oldest.Name, 0);
        try
        {
            ReadOnlyMemory<byte> start = await ArchiveObject.ReadStartAsync<PartHeader>(timeline.Reader.Store, name, cancellationToken);
            if (EncryptedDocument.HeaderIn(start.Span) is { } header)
                keys.Check(Envelope.Parse(header, name), $"the base of revision {oldest.Mark.Revision}", cancellationToken);
            return null;
        }
        catch (KeyException failure)
        {
            return failure.Error == KeyError.Unavailable ? null : failure;
        }
        catch (Exception damage) when (damage is CorruptException or ArchiveException { Error: ArchiveError.Damaged })
        {
            return null;
        }
    }
}
