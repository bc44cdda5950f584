using System.Buffers;
using System.Net.Security;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcd.Foundation.Metrics;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.Server;
using Etcd.Store.Membership;

namespace Etcd.Console.Live;

/// <summary>Asks the members of the cluster how they are: this one directly, the others over what they tell everybody.</summary>
/// <param name="tls">For members with <c>https</c> client URLs.</param>
public sealed class ClusterAsker(IMember member, MetricRegistry metrics, Func<SslClientAuthenticationOptions?> tls, TimeProvider clock) : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3), s_wait = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan s_raftPatience = TimeSpan.FromSeconds(1), s_raftWait = TimeSpan.FromMilliseconds(100);

    private readonly Lazy<MemberReader> _reader = new(() => new MemberReader(tls(), s_patience, clock)
    {
        // All users of the console see the result, and this member is not root.
        AskOverGrpc = async (endpoint, request, token) =>
            member.Auth.Current.Enabled ? null : await AskMetricsAsync(endpoint, tls(), request, token),
    });

    private readonly ArrayBufferWriter<byte> _ownMetrics = new();
    private Questions<MemberFacts>? _questions;
    private Questions<RaftFacts?>? _raftQuestions;

    public ulong MemberId => member.MemberId;

    public ulong ClusterId => member.ClusterId;

    /// <summary>The members as this one knows them, by name.</summary>
    public MemberFacts[] Members =>
        [.. member.Cluster.Current.Members.OrderBy(static one => one.Name, StringComparer.Ordinal)
            .Select(StoredMember.ToMessage).Select(ClusterSurvey.Known)];

    internal bool IsAuthEnabled => member.Auth.Current.Enabled;

    internal MemberReader Reader => _reader.Value;

    internal SslClientAuthenticationOptions? Tls => tls();

    /// <summary>Which members answer, and what they run. Thread-safe.</summary>
    internal async Task<ClusterFacts> FindMembersAsync(CancellationToken cancellationToken) => new()
    {
        AskedAt = clock.GetUtcNow(),
        Members = await Task.WhenAll(Members.Select(known =>
            known.Id == member.MemberId ? Task.FromResult(known) : Reader.ReadAsync(known, cancellationToken))),
    };

    /// <summary>How all members are. Not to be called again before it has ended.</summary>
    public async Task<ClusterFacts> AskAsync(CancellationToken cancellationToken)
    {
        MemberFacts[] members = Members;
        _questions ??= new Questions<MemberFacts>(_reader.Value.ReadAsync, s_wait, clock);
        Task<IReadOnlyDictionary<ulong, MemberFacts?>> asking = _questions.AskAsync(OthersOf(members), cancellationToken);
        // Read while the others answer: numbers from different moments would look like lag.
        members = [.. members.Select(known => known.Id == member.MemberId ? Own(known) : known)];
        IReadOnlyDictionary<ulong, MemberFacts?> answers = await asking;
        return new ClusterFacts
        {
            AskedAt = clock.GetUtcNow(),
            Members = LocalUrls.Explain([.. members.Select(known =>
                answers.TryGetValue(known.Id, out MemberFacts? answer) ? answer ?? known with { Problem = "no answer yet" } : known)]),
            Alarms = [.. member.Alarms.Get(AlarmType.None)],
        };
    }

    /// <summary>What the other members say about raft; null for those that do not. Not to be called again before it has ended.</summary>
    public Task<IReadOnlyDictionary<ulong, RaftFacts?>> AskRaftAsync(MemberFacts[] members, CancellationToken cancellationToken)
    {
        _raftQuestions ??= new Questions<RaftFacts?>((one, token) => _reader.Value.ReadRaftAsync(one, s_raftPatience, token), s_raftWait, clock);
        return _raftQuestions.AskAsync(OthersOf(members), cancellationToken);
    }

    public void Dispose()
    {
        if (_reader.IsValueCreated)
            _reader.Value.Dispose();
    }

    private static async Task<MetricsResponse> AskMetricsAsync(
        string endpoint, SslClientAuthenticationOptions? tls, MetricsRequest request, CancellationToken cancellationToken)
    {
        using var client = new EtcdClient(new EtcdClientOptions
        {
            Endpoints = [endpoint],
            Tls = endpoint.Split(':')[0] is "https" or "unixs" ? tls : null,
            DialTimeout = s_patience,
            RequestTimeout = s_patience,
        });
        return await client.Maintenance.MetricsAsync(endpoint, request, cancellationToken);
    }

    private MemberFacts[] OthersOf(MemberFacts[] members) => [.. members.Where(one => one.Id != member.MemberId && one.HasStarted)];

    private MemberFacts Own(MemberFacts known)
    {
        _ownMetrics.ResetWrittenCount();
        metrics.WriteText(_ownMetrics);
        return MemberReader.With(known, MetricSamples.Parse(_ownMetrics.WrittenSpan)) with
        {
            // A member that has not published itself yet answers all the same.
            Endpoint = known.Endpoint.Length > 0 ? known.Endpoint : "http://localhost:2379",
            Term = member.RaftTerm,
            LeaderId = member.LeaderId,
            ClockAhead = TimeSpan.Zero,
        };
    }
}
