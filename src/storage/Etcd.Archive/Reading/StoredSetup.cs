using Etcd.Archive.Format;
using Etcd.Encryption;

namespace Etcd.Archive.Reading;

/// <summary>The newest set-up of a cluster (docs/formats/archive.md#the-set-up).</summary>
public sealed record StoredSetup(SetupHeader Header, ReadOnlyMemory<byte> Payload)
{
    /// <summary>Follows the cluster through its later restores, because its clients have gone on with those.</summary>
    /// <param name="all">Oldest first.</param>
    /// <returns>Null if the archive has none.</returns>
    /// <exception cref="ArchiveException">It is damaged.</exception>
    /// <exception cref="KeyException">The keys do not open it.</exception>
    public static async Task<StoredSetup?> FindAsync(
        IReadOnlyList<Timeline> all, Timeline restored, Keyring keys, CancellationToken cancellationToken)
    {
        foreach (Timeline each in all.SkipWhile(each => each != restored).Where(each => !each.IsForkOf(restored)).Reverse())
        {
            if (await ReadAsync(each, cancellationToken) is not var (name, setup))
                continue;
            // Anybody who may write to the store could otherwise give the cluster CAs and settings of their own.
            if (setup.Context is null && (each.Head.EncryptedSince is not null || each.FollowsEncryption))
                continue;
            byte[] buffer = [];
            return new StoredSetup(setup.Header, each.Reader.Unpack(name, setup, keys, ref buffer));
        }
        return null;
    }

    /// <summary>Whether it knows of changes that a restored moment lacks.</summary>
    public bool IsAfter(TimelineName timeline, ulong index) => Header.Timeline != timeline || Header.Index > index;

    internal static async Task<(string Name, WholeObject<SetupHeader> Setup)?> ReadAsync(
        Timeline timeline, CancellationToken cancellationToken)
    {
        TimelineReader reader = timeline.Reader;
        // A running cluster deletes one when it has written the next.
        for (long missed = 0; ;)
        {
            long number = (await reader.ListNumbersAsync(reader.Names.Setups, cancellationToken)).LastOrDefault();
            if (number == 0)
                return null;
            string name = reader.Names.Setup(number);
            byte[]? content = await reader.Store.ReadAsync(name, Array.MaxLength, cancellationToken);
            if (content is not null || number == missed)
            {
                WholeObject<SetupHeader> setup = ArchiveObject.Check<SetupHeader>(reader.Store, name, content);
                return setup.Header.Timeline == timeline.Name && setup.Header.Number == number ? (name, setup) : throw reader.Foreign(name);
            }
            missed = number;
        }
    }
}
