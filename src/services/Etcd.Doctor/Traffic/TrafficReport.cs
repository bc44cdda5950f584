using System.Globalization;
using System.Text.Json;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation;
using Etcd.Protocol.Traffic;
using Google.Protobuf;

namespace Etcd.Doctor.Traffic;

/// <summary>The busiest users, addresses and key prefixes of a whole cluster.</summary>
public sealed class TrafficReport(TopRequest request, IReadOnlyList<MemberReply<TopResponse>> replies, int mostRows)
{
    private const int LongestMilliseconds = 10_000;

    // One member may be reached at two endpoints.
    private readonly MemberReply<TopResponse>[] _counted =
        [.. replies.Where(static reply => reply.Response?.Total is not null).DistinctBy(static reply => reply.Response!.Header?.MemberId)];

    public TopRequest Request => request;

    /// <summary>The members whose calls are in the figures.</summary>
    public IEnumerable<string> Members => _counted.Select(static reply => reply.Member.Title).Order(StringComparer.Ordinal);

    /// <summary>The others, and why.</summary>
    public IEnumerable<(string Member, string Reason)> Missing =>
        replies.Where(static reply => reply.Response is null).Select(static reply => (reply.Member.Title, reply.Obstacle))
            .Concat(_counted.Any(reply => reply.Response!.Members > replies.Count)
                ? [("other members", "the endpoint does not list them")]
                : []);

    public Usage Total => Sum(_counted.Select(static reply => reply.Response!.Total));

    public IReadOnlyList<RankedName> Users => Merge(static response => response.Users);

    public IReadOnlyList<RankedName> Addresses => Merge(static response => response.Addresses);

    public IReadOnlyList<RankedName> Prefixes => Merge(static response => response.Prefixes);

    /// <summary>Reads what the console's page asks for.</summary>
    /// <param name="query">Gives the value of a parameter of the URL.</param>
    public static TopRequest RequestOf(Func<string, string?> query)
    {
        return new TopRequest
        {
            DurationMs = Math.Clamp(NumberOf("ms"), 1, LongestMilliseconds),
            PrefixDepth = NumberOf("depth"),
            ByBytes = query("by") == "bytes",
        };

        int NumberOf(string name) => int.TryParse(query(name), NumberStyles.None, CultureInfo.InvariantCulture, out int found) ? found : 0;
    }

    /// <summary>Lets all members count at the same time.</summary>
    /// <param name="call">Calls <c>trafficpb.Traffic/Top</c> on one member.</param>
    public static Task<MemberReply<TopResponse>[]> AskAsync(
        ClusterFacts cluster, Func<MemberFacts, CancellationToken, Task<TopResponse>> call, CancellationToken cancellationToken) =>
        Task.WhenAll(cluster.Members.Select(member => MemberCall.AskAsync(member, call, "does not count its callers", cancellationToken)));

    /// <summary>For programs and for the console, as properties of the current object (docs/operate/top.md#json).</summary>
    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteNumber("seconds", request.DurationMs / 1000.0);
        json.WriteString("by", request.ByBytes ? "bytes" : "calls");
        json.WriteStrings("members", Members);
        json.WriteObjects("missing", Missing, one =>
        {
            json.WriteString("member", one.Member);
            json.WriteString("reason", one.Reason);
        });
        json.WriteStartObject("total");
        Write(Total);
        json.WriteEndObject();
        json.WriteObjects("users", Users, WriteRow);
        json.WriteObjects("addresses", Addresses, WriteRow);
        json.WriteObjects("prefixes", Prefixes, row =>
        {
            json.WriteBase64String("key", row.Name.Span);
            WriteRow(row);
        });

        void WriteRow(RankedName row)
        {
            json.WriteString("name", row.Name.ToStringUtf8());
            Write(row.Usage);
            json.WriteNumber("error", row.Error);
        }

        void Write(Usage usage)
        {
            json.WriteNumber("reads", usage.Reads);
            json.WriteNumber("writes", usage.Writes);
            json.WriteNumber("rejected", usage.Rejected);
            json.WriteNumber("bytes", usage.Bytes);
        }
    }

    /// <summary>A member that does not list a name may still have had calls for it.</summary>
    private RankedName[] Merge(Func<TopResponse, Ranking?> table)
    {
        Ranking[] rankings = [.. _counted.Select(reply => table(reply.Response!)).OfType<Ranking>()];
        long unlisted = rankings.Sum(static ranking => ranking.UnlistedAtMost);
        return
        [
            .. rankings.SelectMany(static ranking => ranking.Names.Select(row => (Row: row, ranking.UnlistedAtMost)))
                .GroupBy(static one => one.Row.Name, EqualityComparer<ByteString>.Default)
                .Select(same => new RankedName
                {
                    Name = same.Key,
                    Usage = Sum(same.Select(static one => one.Row.Usage)),
                    Error = unlisted + same.Sum(static one => one.Row.Error - one.UnlistedAtMost),
                })
                .OrderByDescending(row => request.ByBytes ? row.Usage.Bytes : row.Usage.Reads + row.Usage.Writes)
                .Take(mostRows),
        ];
    }

    private static Usage Sum(IEnumerable<Usage?> parts) => parts.OfType<Usage>().Aggregate(new Usage(), static (sum, part) => new Usage
    {
        Reads = sum.Reads + part.Reads,
        Writes = sum.Writes + part.Writes,
        Rejected = sum.Rejected + part.Rejected,
        Bytes = sum.Bytes + part.Bytes,
    });
}
