using System.Buffers.Binary;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using Microsoft.Extensions.Caching.Distributed;

namespace Etcd.Client.Extensions;

/// <summary>A cache whose entries end with a lease. A sliding expiration renews it with each read.</summary>
/// <remarks><code>
/// value of a key:  1 byte: kind    8 bytes: end of the entry, milliseconds since 1970, big-endian; 0: none    the entry
///                  0 fixed, 1 sliding
/// </code>
/// Each entry has its own lease, which is revoked when the entry is replaced or removed. A lease ends up to some seconds late.
/// The end in the value is exact, as far as the clocks of the machines agree.</remarks>
internal sealed class EtcdCache(EtcdClient client, string prefix, TimeProvider clock) : IDistributedCache
{
    private const int HeaderBytes = 9;
    private const byte Fixed = 0, Sliding = 1;

    // A longer life needs no lease: etcd rejects leases of more than 285 years.
    private static readonly TimeSpan s_longestLease = TimeSpan.FromDays(100 * 365);

    /// <inheritdoc/>
    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        await FindAsync(key, token).ConfigureAwait(false) is { } found ? found.Value.Span[HeaderBytes..].ToArray() : null;

    /// <inheritdoc/>
    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        ByteString name = KeyOf(key);
        DateTimeOffset now = clock.GetUtcNow();
        DateTimeOffset? end = EndOf(options, now);
        if (end <= now)
            throw new ArgumentOutOfRangeException(nameof(options), end, "The absolute expiration is in the past.");
        TimeSpan? lifetime = options.SlidingExpiration is { } sliding && !(end - now < sliding) ? sliding : end - now;

        byte[] entry = new byte[HeaderBytes + value.Length];
        entry[0] = options.SlidingExpiration is null ? Fixed : Sliding;
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(1), end?.ToUnixTimeMilliseconds() ?? 0);
        value.CopyTo(entry, HeaderBytes);
        var put = new PutRequest { Key = name, Value = UnsafeByteOperations.UnsafeWrap(entry), PrevKv = true };
        if (lifetime <= s_longestLease)
        {
            LeaseGrantResponse granted =
                await TimeLimit.RunAsync(client, limit => client.Lease.GrantAsync(lifetime.Value, limit), token).ConfigureAwait(false);
            put.Lease = granted.ID;
        }
        try
        {
            PutResponse written = await TimeLimit.RunAsync(client, limit => client.Kv.PutAsync(put, limit), token).ConfigureAwait(false);
            await RevokeAsync(LeaseOf(written.PrevKv)).ConfigureAwait(false);
        }
        catch (EtcdClientException problem) when (!problem.MayHaveBeenCarriedOut && problem.Code != StatusCode.DeadlineExceeded)
        {
            await RevokeAsync(put.Lease).ConfigureAwait(false);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task RefreshAsync(string key, CancellationToken token = default) => FindAsync(key, token);

    /// <inheritdoc/>
    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        var delete = new DeleteRangeRequest { Key = KeyOf(key), PrevKv = true };
        DeleteRangeResponse deleted =
            await TimeLimit.RunAsync(client, limit => client.Kv.DeleteAsync(delete, limit), token).ConfigureAwait(false);
        await RevokeAsync(LeaseOf(deleted.PrevKvs.FirstOrDefault())).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public byte[]? Get(string key) => Blocking.Wait(() => GetAsync(key));

    /// <inheritdoc/>
    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Wait(() => SetAsync(key, value, options));

    /// <inheritdoc/>
    public void Refresh(string key) => Blocking.Wait(() => RefreshAsync(key));

    /// <inheritdoc/>
    public void Remove(string key) => Blocking.Wait(() => RemoveAsync(key));

    /// <summary>The earlier of the two absolute expirations.</summary>
    private static DateTimeOffset? EndOf(DistributedCacheEntryOptions options, DateTimeOffset now)
    {
        if (options.AbsoluteExpirationRelativeToNow is not { } span)
            return options.AbsoluteExpiration;
        DateTimeOffset end = span < DateTimeOffset.MaxValue - now ? now + span : DateTimeOffset.MaxValue;
        return options.AbsoluteExpiration < end ? options.AbsoluteExpiration : end;
    }

    // A key that something else has written is not an entry, and its lease may have other keys.
    private static bool IsEntry(KeyValue pair) => pair.Value.Length >= HeaderBytes && pair.Value[0] is Fixed or Sliding;

    private static long LeaseOf(KeyValue? former) => former is not null && IsEntry(former) ? former.Lease : 0;

    private async Task RevokeAsync(long lease)
    {
        try
        {
            if (lease != 0)
                await TimeLimit.RunAsync(client, limit => client.Lease.RevokeAsync(lease, limit), CancellationToken.None)
                    .ConfigureAwait(false);
        }
        catch (EtcdClientException)
        {
            // It has no key, and it expires by itself.
        }
    }

    private Task<KeyValue?> FindAsync(string key, CancellationToken token)
    {
        ByteString name = KeyOf(key);
        return TimeLimit.RunAsync(client, limit => FindAsync(name, limit), token);
    }

    private async Task<KeyValue?> FindAsync(ByteString key, CancellationToken token)
    {
        for (long endedLease = 0; ;)
        {
            RangeResponse response = await client.Kv.RangeAsync(KeyRange.One(key), token).ConfigureAwait(false);
            if (response.Kvs is not [var found] || !IsEntry(found))
                return null;
            long end = BinaryPrimitives.ReadInt64BigEndian(found.Value.Span[1..]);
            if (end != 0 && end <= clock.GetUtcNow().ToUnixTimeMilliseconds())
                return null;
            if (found.Value[0] != Sliding || found.Lease == 0)
                return found;
            if (found.Lease == endedLease)
                return null;
            try
            {
                await client.Lease.KeepAliveOnceAsync(found.Lease, token).ConfigureAwait(false);
                return found;
            }
            catch (EtcdClientException problem) when (problem.Is(EtcdError.LeaseNotFound))
            {
                endedLease = found.Lease; // The entry has expired, or has been replaced by another one.
            }
        }
    }

    private ByteString KeyOf(string key) => ByteString.CopyFromUtf8(prefix + (key ?? throw new ArgumentNullException(nameof(key))));
}
