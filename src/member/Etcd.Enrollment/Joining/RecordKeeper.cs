using Etcd.Certificates.Errors;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Pki.Managed;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Workers;
using Etcd.Store.Membership;

namespace Etcd.Enrollment.Joining;

/// <summary>Keeps the <see cref="MemberRecord"/> and the <see cref="OperatorEndpoints"/> of a running member up to date.
/// A member without a record is left alone.</summary>
public sealed class RecordKeeper(IMember member, string peerCertificateFile, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private readonly string _path = MemberRecord.PathBeside(peerCertificateFile);
    private string _written = "";
    private ClusterView? _seen, _listed;
    private volatile string? _failure;

    /// <summary>Has root's certificate; null if this machine has none.</summary>
    public string? OperatorFolder { get; init; }

    internal ManagedFiles Files { get; init; } = ManagedFiles.Real;

    /// <summary>The first member of a cluster, before it has served: <see cref="FoundAsync"/> must come first.</summary>
    public bool IsFounding => ReadStage() == MemberStage.Founding;

    /// <summary>Turns authentication on. The member is ready, and no client can reach it yet.</summary>
    /// <exception cref="BootException">It stays off.</exception>
    /// <exception cref="PkiException">The record cannot be written, so a later loss would look like a first start.</exception>
    public async Task FoundAsync(CancellationToken cancellationToken)
    {
        await RootAccount.CreateAsync(member, password: "", cancellationToken);
        await ThreadRules.MoveToPool();
        Update();
        log.Info("authentication is on; root is identified by its certificate");
    }

    /// <summary>Starts the job, for a member that is ready. It updates the record at once, and last when its owner stops.</summary>
    public void Start(Lifetime owner, Jobs jobs)
    {
        if (!Files.Exists(_path))
            return;
        member.Health.Add("rejoin-record", HealthRisk.Restore, FindProblems);
        jobs.Start(owner, "member record", FollowAsync);
    }

    private async Task FollowAsync(CancellationToken stopping)
    {
        for (TryUpdate(); !stopping.IsCancellationRequested; TryUpdate())
        {
            await clock.DelayAligned(s_interval, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    private MemberStage? ReadStage()
    {
        try
        {
            MemberRecord? record = MemberRecord.Read(_path, Files);
            _written = record?.ToText() ?? "";
            return record?.Stage;
        }
        catch (PkiException)
        {
            return null; // The start has warned of it.
        }
    }

    private IEnumerable<HealthProblem> FindProblems() => _failure is not { } cause ? [] :
    [
        new HealthProblem(Severity.Warning, "cannot record its peers, which it needs to rejoin if it loses its data")
        {
            Cause = cause,
            Fix = $"let the server's user write to {Path.GetDirectoryName(_path)}",
        },
    ];

    private void TryUpdate()
    {
        try
        {
            Update();
            _failure = null;
        }
        catch (PkiException failure)
        {
            _failure = failure.Message;
        }
        ListEndpoints();
    }

    /// <summary>Learners are left out, because they reject most requests.</summary>
    private void ListEndpoints()
    {
        ClusterView cluster = member.Cluster.Current;
        if (OperatorFolder is null || ReferenceEquals(cluster, _listed) || cluster.Find(member.MemberId) is not { IsStarted: true } own)
            return;
        _listed = cluster;
        var endpoints = new OperatorEndpoints(OperatorFolder);
        IEnumerable<StoredMember> others = cluster.Voters.Where(other => other.Id != own.Id);
        try
        {
            endpoints.Update([.. others.Prepend(own).SelectMany(static each => each.ClientUrls)
                .Where(static url => url.StartsWith("https://", StringComparison.Ordinal))]);
        }
        catch (PkiException failure)
        {
            log.Warn(
                "cannot keep the endpoints in etcdctl.env current", LogField.Error(failure),
                ("fix", $"let the server's user write to {OperatorFolder}, and run as root: "
                    + ShellLine.Of($"echo {endpoints.ReadingLine} >> {endpoints.SettingsFile}")));
        }
    }

    private void Update()
    {
        ClusterView cluster = member.Cluster.Current;
        if (ReferenceEquals(cluster, _seen))
            return;
        IEnumerable<StoredMember> others =
            cluster.Members.Where(other => other.Id != member.MemberId && (other.IsStarted || !other.IsLearner));
        var record = new MemberRecord(MemberStage.Running, member.MemberId, [.. others.SelectMany(static other => other.PeerUrls)]);
        if (record.ToText() != _written)
            record.Write(_path, Files);
        (_seen, _written) = (cluster, record.ToText());
    }
}
