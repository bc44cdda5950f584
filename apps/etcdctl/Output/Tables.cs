using System.Globalization;
using Etcd.Foundation;
using Etcd.Protocol.Rpc;

namespace Etcdctl.Output;

/// <summary>Results that consist of rows. The simple format joins the cells with commas, and the table format draws a table.</summary>
internal static class Tables
{
    public static readonly string[] MemberHeader = ["ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner"];

    public static readonly string[] HealthHeader = ["endpoint", "health", "took", "error"];

    public static readonly string[] StatusHeader =
    [
        "endpoint", "ID", "version", "storage version", "db size", "in use", "percentage not in use", "quota", "is leader", "is learner",
        "raft term", "raft index", "raft applied index", "errors", "downgrade target version", "downgrade enabled",
    ];

    public static readonly string[] HashKvHeader = ["endpoint", "hash", "hash revision"];

    public static readonly string[] AlarmHeader = ["member ID", "alarm"];

    public static List<string[]> Alarms(AlarmResponse response) =>
        [.. response.Alarms.Select(alarm => new[] { Hex(alarm.MemberID), SimplePrinter.AlarmName(alarm.Alarm) })];

    public static List<string[]> Members(MemberListResponse response) => [.. response.Members.Select(member => new[]
    {
        Hex(member.ID),
        member.Name.Length == 0 ? "unstarted" : "started",
        member.Name,
        string.Join(',', member.PeerURLs),
        string.Join(',', member.ClientURLs),
        Bool(member.IsLearner),
    })];

    public static List<string[]> Health(IEnumerable<EndpointHealth> endpoints) =>
        [.. endpoints.Select(health => new[] { health.Endpoint, Bool(health.IsHealthy), health.Took, health.Error })];

    public static List<string[]> Status(IEnumerable<EndpointStatus> endpoints) => [.. endpoints.Select(report =>
    {
        StatusResponse status = report.Status;
        if (report.Error.Length > 0)
            return [report.Endpoint, .. Enumerable.Repeat("", StatusHeader.Length - 4), report.Error, "", ""];
        return new[]
        {
            report.Endpoint,
            Hex(status.Header.MemberId),
            status.Version,
            status.StorageVersion,
            ByteCount.Format((ulong)status.DbSize),
            ByteCount.Format((ulong)status.DbSizeInUse),
            $"{PercentNotInUse(status)}%",
            ByteCount.Format((ulong)status.DbSizeQuota),
            Bool(status.Leader == status.Header.MemberId),
            Bool(status.IsLearner),
            Number(status.RaftTerm),
            Number(status.RaftIndex),
            Number(status.RaftAppliedIndex),
            string.Join(", ", status.Errors),
            status.DowngradeInfo?.TargetVersion ?? "",
            Bool(status.DowngradeInfo?.Enabled ?? false),
        };
    })];

    public static List<string[]> HashKvs(IEnumerable<EndpointHashKv> endpoints) =>
        [.. endpoints.Select(report => new[] { report.Endpoint, Number(report.HashKv.Hash), report.HashKv.HashRevision.ToString(CultureInfo.InvariantCulture) })];

    public static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);

    public static string Bool(bool value) => value ? "true" : "false";

    // Avoids a division by zero before the database file exists.
    private static long PercentNotInUse(StatusResponse status) => status.DbSize == 0 ? 0 : 100 - (status.DbSizeInUse * 100 / status.DbSize);

    private static string Number(ulong value) => value.ToString(CultureInfo.InvariantCulture);
}
