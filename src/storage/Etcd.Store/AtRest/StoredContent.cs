using System.Globalization;
using System.Text;
using Etcd.Bolt;
using Etcd.Foundation;
using Etcd.Protocol.Auth;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Auth;
using Etcd.Store.Backend;
using Etcd.Store.Membership;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Store.AtRest;

/// <summary>What a database holds besides its keys. Reading it builds no index.</summary>
public sealed record StoredContent(
    long Revision, bool IsAuthEnabled, IReadOnlyList<string> Users, long Leases, IReadOnlyList<AlarmType> Alarms,
    IReadOnlyList<StoredMember> Members, ClusterVersion? Version)
{
    /// <summary>Ids of the members that were removed.</summary>
    public IReadOnlyList<ulong> Removed { get; init; } = [];

    public IReadOnlyList<string> Roles { get; init; } = [];

    /// <summary>The users with the role root.</summary>
    public IReadOnlyList<string> Administrators { get; init; } = [];

    /// <summary>By user; empty for a user without a password.</summary>
    public IReadOnlyDictionary<string, ByteString> PasswordHashes { get; init; } = new Dictionary<string, ByteString>();

    /// <summary>The first key of each permission, by role.</summary>
    public ILookup<string, string> GrantedKeys { get; init; } = Array.Empty<string>().ToLookup(static key => key);

    /// <exception cref="CorruptException">A record is damaged.</exception>
    /// <exception cref="BoltException">It is not a database of etcd.</exception>
    public static StoredContent Read(BoltReadTransaction transaction, DatabaseFormat format)
    {
        try
        {
            User[] users = RecordsIn(transaction, format, Bucket.AuthUsers, User.Parser);
            return new StoredContent(
                ReadRevision(transaction),
                All(transaction, Bucket.Auth, static (key, value) => key.SequenceEqual("authEnabled"u8) && value is [1]).Contains(true),
                NamesIn(transaction, format, Bucket.AuthUsers),
                All(transaction, Bucket.Lease, static (_, _) => true).Count,
                [.. All(transaction, Bucket.Alarm, static (key, _) => AlarmMember.Parser.ParseFrom(key).Alarm).Distinct()],
                All(transaction, Bucket.Members, static (_, value) => MemberJson.Decode(value, new StoredMember(0))),
                StoredVersions.Read(transaction).Cluster)
            {
                Roles = NamesIn(transaction, format, Bucket.AuthRoles),
                Administrators = [.. users.Where(AuthView.HasRootRole).Select(static user => user.Name.ToStringUtf8())],
                // Names that are not UTF-8 can decode to the same text.
                PasswordHashes = users.DistinctBy(static user => user.Name.ToStringUtf8())
                    .ToDictionary(static user => user.Name.ToStringUtf8(), static user => user.Password),
                GrantedKeys = RecordsIn(transaction, format, Bucket.AuthRoles, Role.Parser)
                    .SelectMany(static role => role.KeyPermission, static (role, granted) => (role.Name, granted.Key))
                    .ToLookup(static row => row.Name.ToStringUtf8(), static row => row.Key.ToStringUtf8()),
                Removed = All(
                    transaction, Bucket.MembersRemoved,
                    static (key, _) => ulong.Parse(key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture)),
            };
        }
        catch (Exception damage) when (damage is FormatException or OverflowException or InvalidProtocolBufferException)
        {
            throw new CorruptException("db", -1, $"the record of a member, an alarm, a user or a role cannot be read: {damage.Message}");
        }
    }

    /// <summary>Of the last record, or of the last compaction if that has removed the record.</summary>
    public static long ReadRevision(BoltReadTransaction transaction) =>
        Math.Max(Math.Max(1, DatabaseSummary.LastRevision(transaction)), ReadCompactedRevision(transaction));

    /// <summary>Of the newest compaction, also if it is still under way; 0 if there was none.</summary>
    internal static long ReadCompactedRevision(BoltReadTransaction transaction) =>
        transaction.Bucket(BucketNames.Of(Bucket.Meta)).TryGet(MetaRecords.ScheduledCompaction, out ReadOnlySpan<byte> compacted)
            ? RevisionKey.Parse(compacted, out _).Main
            : 0;

    private static string[] NamesIn(BoltReadTransaction transaction, DatabaseFormat format, Bucket name) =>
        transaction.TryGetBucket(BucketNames.Of(name), out BoltBucket bucket)
            ? [.. format.List(bucket, name).Select(static each => Encoding.UTF8.GetString(each.Name))]
            : [];

    private static T[] RecordsIn<T>(BoltReadTransaction transaction, DatabaseFormat format, Bucket name, MessageParser<T> parser)
        where T : IMessage<T>, new() => transaction.TryGetBucket(BucketNames.Of(name), out BoltBucket bucket)
        ? [.. format.List(bucket, name).Select(each => UnknownFields.Parse(parser, each.Value))]
        : [];

    private static List<T> All<T>(BoltReadTransaction transaction, Bucket name, Func<ReadOnlySpan<byte>, ReadOnlySpan<byte>, T> read)
    {
        List<T> all = [];
        if (!transaction.TryGetBucket(BucketNames.Of(name), out BoltBucket bucket))
            return all;
        BoltCursor records = bucket.Cursor();
        for (bool found = records.First(); found; found = records.Next())
            all.Add(read(records.Key, records.Value));
        return all;
    }
}
