using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Writing;
using Etcd.Encryption;

namespace Etcd.Server.Archiving;

/// <summary>Keeps the newest set-up of a managed cluster in the archive (docs/formats/archive.md#the-set-up). One thread.</summary>
internal sealed class SetupUpload(IObjectStore store, ArchiveSource source, DescribeSetup describe, Keyring keys, TimeProvider clock)
{
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMinutes(1);

    private volatile Stored? _stored;
    private long _checkedAt;

    /// <summary>Any thread.</summary>
    public KeptSetup Kept => _stored switch
    {
        null => KeptSetup.None,
        { Key: null } => KeptSetup.Settings,
        _ => KeptSetup.SettingsAndCas,
    };

    /// <summary>The last entry at which the stored set-up was found to be current. Any thread.</summary>
    public ulong Index => _stored?.Index ?? 0;

    /// <summary>Another member writes, and replaces what this one has stored.</summary>
    public void Forget() => _stored = null;

    public async Task RunAsync(TimelineName timeline, CancellationToken cancellationToken)
    {
        var names = new ObjectNames(timeline.Number);
        ulong index = source.AppliedIndex;
        DataKey? key = keys.Current;
        if (_stored is { } last && last.Object.Header.Timeline == timeline && last.Key == key && last.Payload == Describe(key)
            && await IsInPlaceAsync(names, last.Object, cancellationToken))
        {
            _stored = last with { Index = index };
            return;
        }
        Forget();
        // Listed first: a member that is cut off, or pauses here, must not put an outdated set-up after a newer one.
        long[] older = await ListAsync(names, cancellationToken);
        if (!await source.ConfirmAsync(cancellationToken))
            return;
        var header = new SetupHeader(timeline, older.LastOrDefault() + 1, source.AppliedIndex);
        byte[] payload = Describe(key);
        var objects = new ObjectWriter(store);
        if (await objects.CreateAsync(names.Setup(header.Number), header, payload, key, cancellationToken) is not (var created, true))
            return;
        (_stored, _checkedAt) = (new Stored(created, payload, key, index), clock.GetTimestamp());
        await Leftovers.DeleteAsync(store, [.. older.Select(names.Setup)], cancellationToken);
    }

    private byte[] Describe(DataKey? key)
    {
        try
        {
            return describe(source.Rooms.Auth.Current, withPrivateKeys: key is not null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ArchiveException(ArchiveError.Rejected, failure.Message, "let the server's user read that", failure);
        }
    }

    private async Task<long[]> ListAsync(ObjectNames names, CancellationToken cancellationToken) =>
        [.. ObjectNames.NumbersIn(await store.ListAsync(names.Setups, cancellationToken))];

    private async Task<bool> IsInPlaceAsync(ObjectNames names, Hashed<SetupHeader> own, CancellationToken cancellationToken)
    {
        if (clock.GetElapsedTime(_checkedAt) < s_checkInterval)
            return true;
        _checkedAt = clock.GetTimestamp();
        try
        {
            long[] all = await ListAsync(names, cancellationToken);
            if ((await ArchiveObject.ReadAsync<SetupHeader>(store, names.Setup(all.LastOrDefault()), cancellationToken)).Hash != own.Hash)
                return false;
            await Leftovers.DeleteAsync(store, [.. all.SkipLast(1).Select(names.Setup)], cancellationToken);
            return true;
        }
        catch (ArchiveException failure) when (failure.Error == ArchiveError.Damaged)
        {
            return false;
        }
    }

    private sealed record Stored(Hashed<SetupHeader> Object, byte[] Payload, DataKey? Key, ulong Index);
}
