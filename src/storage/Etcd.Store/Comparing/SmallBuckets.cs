using System.Text;
using Etcd.Bolt;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Wire;
using Etcd.Store.Backend;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.Comparing;

/// <summary>All buckets of a plain database but <c>key</c>, without what may differ between healthy members of Go's etcd.</summary>
public sealed class SmallBuckets
{
    private static readonly Bucket[] s_all = [.. Enum.GetValues<Bucket>().Where(static bucket => bucket != Bucket.Key)];

    private readonly Dictionary<(Bucket Bucket, ByteString Key), ByteString> _records = [];
    private readonly bool _hasOwnSalts;

    private SmallBuckets(bool hasOwnSalts) => _hasOwnSalts = hasOwnSalts;

    /// <param name="hasOwnSalts">Each member has hashed passwords by itself, as in a cluster of version 3.4.</param>
    public static SmallBuckets Read(BoltReadTransaction database, bool hasOwnSalts)
    {
        var read = new SmallBuckets(hasOwnSalts);
        foreach (Bucket name in s_all)
        {
            if (!database.TryGetBucket(BucketNames.Of(name), out BoltBucket bucket))
                continue;
            BoltCursor records = bucket.Cursor();
            for (bool found = records.First(); found; found = records.Next())
                read.Add(name, records.Key, records.Value);
        }
        return read;
    }

    /// <inheritdoc cref="Read(BoltReadTransaction, bool)"/>
    public static SmallBuckets Read(IBackend database, bool hasOwnSalts)
    {
        var read = new SmallBuckets(hasOwnSalts);
        foreach (Bucket name in s_all)
        {
            foreach ((ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) in database.Scan(name))
                read.Add(name, key.Span, value.Span);
        }
        return read;
    }

    /// <summary>The rights on each range. Go's sort is not stable, so a large role may list them in any order, and some twice.</summary>
    public static ByteString RightsOf(IEnumerable<Permission> permissions)
    {
        IEnumerable<string> rights =
            from permission in permissions
            from type in (Permission.Types.Type[])[Permission.Types.Type.Read, Permission.Types.Type.Write]
            where permission.PermType == type || permission.PermType == Permission.Types.Type.Readwrite
            select $"{type} {permission.Key.ToBase64()} {permission.RangeEnd.ToBase64()}";
        return ByteString.CopyFromUtf8(string.Join(',', rights.Distinct().Order(StringComparer.Ordinal)));
    }

    public IReadOnlyList<Difference> Compare(SmallBuckets other) =>
    [
        .. _records.Keys.Union(other._records.Keys).Where(key => _records.GetValueOrDefault(key) != other._records.GetValueOrDefault(key))
            .CountBy(static key => key.Bucket)
            .Select(static each => new Difference(Encoding.UTF8.GetString(BucketNames.Of(each.Key)), each.Value)),
    ];

    private void Add(Bucket bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        // The other records of that bucket describe the file: its position in the log, its format, and the progress of a compaction.
        if (bucket == Bucket.Meta && !key.SequenceEqual(MetaRecords.ScheduledCompaction))
            return;
        _records[(bucket, ByteString.CopyFrom(key))] = bucket switch
        {
            Bucket.AuthUsers => Comparable(UnknownFields.Parse(User.Parser, value)),
            Bucket.AuthRoles => RightsOf(Role.Parser.ParseFrom(value).KeyPermission),
            Bucket.Lease => WithoutCheckpoint(Protocol.Leases.Lease.Parser.ParseFrom(value)),
            // Only the ids count. Before 3.6, Go's members read the rest from the v2 store, and some do not update it here.
            Bucket.Members => ByteString.Empty,
            _ => ByteString.CopyFrom(value),
        };
    }

    private ByteString Comparable(User user)
    {
        if (_hasOwnSalts)
            user.Password = ByteString.CopyFromUtf8(user.Password.IsEmpty || user.Options is { NoPassword: true } ? "" : "hash");
        return ByteString.CopyFrom(UnknownFields.EncodeKnown(user));
    }

    /// <summary>A flag of each member decides whether it stores the remaining time.</summary>
    private static ByteString WithoutCheckpoint(Protocol.Leases.Lease lease)
    {
        lease.RemainingTTL = 0;
        return lease.ToByteString();
    }
}
