using Etcd.Client.Connections;
using Etcd.Protocol.Archiving;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Encrypting;
using Etcd.Protocol.History;
using Etcd.Protocol.Monitoring;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Security;
using Etcd.Protocol.Space;
using Etcd.Protocol.Traffic;

namespace Etcd.Client;

/// <summary>Operations on members: status, defragmentation, hashes, snapshots, alarms. Calls to one member take its endpoint.</summary>
public sealed class MaintenanceClient
{
    private readonly IConnection _connection;

    internal MaintenanceClient(IConnection connection) => _connection = connection;

    public Task<AlarmResponse> AlarmListAsync(CancellationToken cancellationToken = default) =>
        _connection.SendAsync(MaintenanceMethods.Alarm, new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Get }, Calls.Repeatable, cancellationToken);

    /// <summary>Returns when the member has applied all earlier entries. Every release lists its alarms through the log.</summary>
    internal Task CatchUpAsync(string endpoint, CancellationToken cancellationToken) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Alarm, new AlarmRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Clears one alarm, or all active alarms if the arguments are 0 and <see cref="AlarmType.None"/>.</summary>
    public async Task<AlarmResponse> AlarmDisarmAsync(ulong memberId, AlarmType alarm, CancellationToken cancellationToken = default)
    {
        if (memberId != 0 || alarm != AlarmType.None)
            return await DeactivateAsync(memberId, alarm, cancellationToken).ConfigureAwait(false);
        AlarmResponse raised = await AlarmListAsync(cancellationToken).ConfigureAwait(false);
        var lowered = new AlarmResponse();
        foreach (AlarmMember member in raised.Alarms)
        {
            AlarmResponse response = await DeactivateAsync(member.MemberID, member.Alarm, cancellationToken).ConfigureAwait(false);
            lowered.Alarms.AddRange(response.Alarms);
        }
        return lowered;
    }

    public Task<StatusResponse> StatusAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Status, new StatusRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>What the member knows of its cluster's continuous backup. Go's etcd responds with <c>Unimplemented</c>.</summary>
    public Task<ArchiveStatusResponse> ArchiveStatusAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint)
            .SendAsync(MaintenanceMethods.ArchiveStatus, new ArchiveStatusRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>The member's metrics, also where it serves only gRPC. Go's etcd responds with <c>Unimplemented</c>.</summary>
    public Task<MetricsResponse> MetricsAsync(string endpoint, MetricsRequest request, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Metrics, request, Calls.Repeatable, cancellationToken);

    /// <summary>Lets a member compare the keys of all members. Go's etcd responds with <c>Unimplemented</c>.</summary>
    internal Task<CompareDataResponse> CompareDataAsync(string endpoint, long revision, CancellationToken cancellationToken) =>
        _connection.For(endpoint).SendAsync(
            MaintenanceMethods.CompareData, new CompareDataRequest { Revision = revision }, Calls.Repeatable, cancellationToken);

    /// <summary>The member's security settings, certificates and file modes. Go's etcd responds with <c>Unimplemented</c>.</summary>
    public Task<SecurityFactsResponse> SecurityFactsAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint)
            .SendAsync(MaintenanceMethods.SecurityFacts, new SecurityFactsRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>The member's busiest users, addresses and key prefixes. It responds when it has counted for the time that is asked for,
    /// which the request timeout must allow. Go's etcd responds with <c>Unimplemented</c>.</summary>
    public Task<TopResponse> TopAsync(string endpoint, TopRequest request, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Top, request, Calls.Repeatable, cancellationToken);

    /// <summary>Which prefixes and keys fill the database, of those that the user may read. Go's etcd responds with
    /// <c>Unimplemented</c>.</summary>
    /// <param name="endpoint">Null for any member.</param>
    public Task<UsageResponse> UsageAsync(UsageRequest request, string? endpoint = null, CancellationToken cancellationToken = default) =>
        (endpoint is null ? _connection : _connection.For(endpoint))
            .SendAsync(MaintenanceMethods.Usage, request, Calls.Repeatable, cancellationToken);

    /// <summary>How far the member has encrypted its files. Go's etcd responds with <c>Unimplemented</c>.</summary>
    public Task<EncryptionStatusResponse> EncryptionStatusAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint)
            .SendAsync(MaintenanceMethods.EncryptionStatus, new EncryptionStatusRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Gives the member a new data key. It rewrites its files in the background.</summary>
    public Task<EncryptionStatusResponse> RotateEncryptionKeyAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint)
            .SendAsync(MaintenanceMethods.EncryptionRotate, new EncryptionRotateRequest(), Calls.Once, cancellationToken);

    /// <summary>Has a managed cluster sign a CSR, in PEM form, for a client that exists. For root.</summary>
    public Task<CertificateResponse> IssueCertificateAsync(string client, string csr, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(
            MaintenanceMethods.IssueCertificate, new IssueRequest { Name = client, Csr = csr }, Calls.Repeatable, cancellationToken);

    /// <summary>The same for a gRPC proxy. The certificate has no common name, so it stands for no user.</summary>
    public Task<CertificateResponse> IssueProxyCertificateAsync(string client, string csr, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(
            MaintenanceMethods.IssueCertificate, new IssueRequest { Name = client, Csr = csr, ForProxy = true }, Calls.Repeatable,
            cancellationToken);

    /// <summary>Has a managed cluster sign the certificate of this client again, for the same key.</summary>
    /// <remarks>Store it, and connect with it once: a rotation of the CAs waits for that.</remarks>
    public Task<CertificateResponse> RenewCertificateAsync(CancellationToken cancellationToken = default) =>
        _connection.SendAsync(MaintenanceMethods.RenewCertificate, new RenewRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>The keys of a managed cluster's clients, with their last use at the member that responds. For root.</summary>
    internal Task<KeysResponse> ListClientKeysAsync(CancellationToken cancellationToken) =>
        _connection.SendAsync(MaintenanceMethods.ClientKeys, new KeysRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Ends every certificate for one key of a client. For root.</summary>
    internal Task<RevokeResponse> RevokeKeyAsync(string client, string key, CancellationToken cancellationToken) => _connection.SendAsync(
        MaintenanceMethods.RevokeKey, new RevokeRequest { Name = client, Key = key }, Calls.Repeatable, cancellationToken);

    /// <summary>One round of the rotation of a managed cluster's CAs. For root.</summary>
    public Task<RotateResponse> RotateCasAsync(RotateRequest request, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(MaintenanceMethods.RotateCas, request, Calls.Repeatable, cancellationToken);

    /// <summary>Rewrites the member's database file without free space. The member answers no requests while this runs.</summary>
    public Task<DefragmentResponse> DefragmentAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Defragment, new DefragmentRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Checksum of the member's whole database; comparable only between members of one implementation.</summary>
    public Task<HashResponse> HashAsync(string endpoint, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.Hash, new HashRequest(), Calls.Repeatable, cancellationToken);

    /// <param name="revision">The last revision that the hash covers; 0: the current one.</param>
    public Task<HashKVResponse> HashKvAsync(string endpoint, long revision, CancellationToken cancellationToken = default) =>
        _connection.For(endpoint).SendAsync(MaintenanceMethods.HashKv, new HashKVRequest { Revision = revision }, Calls.Repeatable, cancellationToken);

    /// <summary>The member's database file in parts, followed by its SHA-256 hash (32 bytes).</summary>
    public IAsyncEnumerable<SnapshotResponse> SnapshotAsync(CancellationToken cancellationToken = default) =>
        _connection.StreamAsync(_connection, MaintenanceMethods.Snapshot, new SnapshotRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>Transfers leadership to another member. The call must reach the leader, so use a client that has only the leader's
    /// endpoint.</summary>
    public Task<MoveLeaderResponse> MoveLeaderAsync(ulong targetMemberId, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(MaintenanceMethods.MoveLeader, new MoveLeaderRequest { TargetID = targetMemberId }, Calls.Repeatable, cancellationToken);

    /// <param name="version">Target, e.g. <c>3.6</c>; empty to cancel.</param>
    public Task<DowngradeResponse> DowngradeAsync(DowngradeRequest.Types.DowngradeAction action, string version, CancellationToken cancellationToken = default) =>
        _connection.SendAsync(
            MaintenanceMethods.Downgrade, new DowngradeRequest { Action = action, Version = version }, Calls.Repeatable, cancellationToken);

    private Task<AlarmResponse> DeactivateAsync(ulong memberId, AlarmType alarm, CancellationToken cancellationToken) =>
        _connection.SendAsync(MaintenanceMethods.Alarm,
            new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = memberId, Alarm = alarm }, Calls.Repeatable, cancellationToken);

    /// <summary>The changes of keys, newest first. Go's etcd responds to this and the next two with <c>Unimplemented</c>.</summary>
    internal IAsyncEnumerable<HistoryResponse> ListHistoryAsync(HistoryRequest request, CancellationToken cancellationToken) =>
        _connection.StreamAsync(_connection, MaintenanceMethods.ListHistory, request, Calls.Repeatable, cancellationToken);

    internal Task<MomentResponse> FindMomentAsync(MomentRequest request, CancellationToken cancellationToken) =>
        _connection.SendAsync(MaintenanceMethods.FindMoment, request, Calls.Repeatable, cancellationToken);

    internal IAsyncEnumerable<PastResponse> ReadPastAsync(PastRequest request, CancellationToken cancellationToken) =>
        _connection.StreamAsync(_connection, MaintenanceMethods.ReadPast, request, Calls.Repeatable, cancellationToken);

    /// <summary>Lets a fenced cluster take writes again.</summary>
    internal Task<UnfenceResponse> UnfenceAsync(CancellationToken cancellationToken) =>
        _connection.SendAsync(MaintenanceMethods.Unfence, new UnfenceRequest(), Calls.Repeatable, cancellationToken);

    /// <summary>The archive's status at any of the endpoints.</summary>
    internal Task<ArchiveStatusResponse> AnyArchiveStatusAsync(ArchiveStatusRequest request, CancellationToken cancellationToken) =>
        _connection.SendAsync(MaintenanceMethods.ArchiveStatus, request, Calls.Repeatable, cancellationToken);
}
