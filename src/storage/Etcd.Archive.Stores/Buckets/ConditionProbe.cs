namespace Etcd.Archive.Stores.Buckets;

/// <summary>Checks that a store rejects the second creation of an object. Otherwise two writers could overwrite each other.</summary>
/// <remarks>The check is repeated, because a new proxy or a changed setting of the bucket can end that protection.</remarks>
internal sealed class ConditionProbe(TimeProvider clock)
{
    /// <summary>It stays in the bucket, so a later probe is one request, and probes of several members cannot disturb each other.</summary>
    public const string Name = ".conditional-create";

    private const int IntervalSeconds = 60;

    private long _dueAt = long.MinValue;

    /// <param name="tryCreate">Creates the probe's object with that content, and returns false if it exists.</param>
    public async Task<bool> PassesAsync(Func<byte[], Task<bool>> tryCreate)
    {
        long now = clock.GetTimestamp();
        if (now < Volatile.Read(ref _dueAt))
            return true;
        byte[] content = "etcd checks with this object that it cannot be created twice.\n"u8.ToArray();
        for (int attempt = 0; attempt < 2; attempt++)
        {
            if (!await tryCreate(content).ConfigureAwait(false))
            {
                Volatile.Write(ref _dueAt, now + (IntervalSeconds * clock.TimestampFrequency));
                return true;
            }
        }
        return false;
    }
}
