using Etcd.Enrollment;
using Etcd.Foundation.Files;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Kubernetes.Clients;
using Etcd.Kubernetes.Running;
using Etcd.Kubernetes.Starting;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;

namespace Etcd.Kubernetes;

/// <summary>A member with <c>--statefulset</c>. It founds, joins, rejoins or restores its cluster by itself.</summary>
internal sealed class PodDeployment(
    StatefulSet set, IPodCalls calls, IFileSystem files, MemberOptions options, TimeProvider clock, Logger log) : IDeployment
{
    private static readonly HealthProblem s_unknownCallers = new(
        Severity.Warning, "runs without --client-cert-auth, so it neither turns authentication on nor fills the Secrets of clients")
    {
        Fix = "give the pods that flag",
    };

    /// <summary>What the last check of the identity has found on a copied volume.</summary>
    private VolumeContent? _copied;

    /// <summary>Of the present run, from <see cref="Attach"/> on.</summary>
    private PodMember? _pod;

    /// <summary>Pods on copied volumes become a cluster of their own. Otherwise they wait.</summary>
    public bool SeparatesCopy { get; init; }

    /// <summary>Null without <c>--ca-dir</c>.</summary>
    public MemberPki? Pki { get; init; }

    /// <summary>The client port demands certificates, which is the only way to be root without a password.</summary>
    public bool ChecksClientCertificates { get; init; }

    /// <inheritdoc cref="PodMember.RootPassword"/>
    public string RootPassword { get; init; } = "";

    /// <summary>The namespace that the pod runs in; null if it is not known.</summary>
    public string? Namespace { get; init; }

    public required IBackupSources Backups { get; init; }

    public async Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin)
    {
        if (PodNamespace.Check(Namespace, options.PeerUrls[0], set) is { } copied)
            await StayOutAsync(copied, run.Stopping);
        if (Pki is not null)
            await Pki.OpenKeysAsync(run);
        PodCertificates? certificates = Pki is null ? null : new(files, Pki.CaDirectory, Pki.Certificates, Pki.Lifetime, clock);
        var start = new PodStart(set, calls, files, options with { Advice = new PodAdvice(options), DiscardsUnusedLog = true }, clock, log)
        {
            Certificates = certificates,
            SeparatesCopy = SeparatesCopy,
            Copied = rejoin?.End == RunEnd.Copy ? _copied : null,
            Restore = new PodRestore(set, Backups, certificates, files, options, clock, log),
        };
        if (SeparatesCopy)
            start.Restore.UndoInterruption();
        MemberOptions decided = await start.PrepareAsync(rejoin?.Cause as BootException, run.Stopping);
        return Pki?.StartRenewing(run, files, decided) ?? decided;
    }

    /// <remarks>A copy waits here instead of exiting, because DNS or a <c>member update</c> can change the verdict.</remarks>
    public async Task CheckIdentityAsync(MemberRun run, DataIdentity data)
    {
        for (var waiting = new WaitReport(set, clock, log); ; await Task.Delay(IdentityCheck.RetryPause, clock, run.Stopping))
        {
            Task<ClusterRecord?> reading = set.TryReadRecordAsync(clock, run.Stopping);
            (DataOrigin origin, BootException? rejection) = await new IdentityCheck(run, data, files, clock).RunAsync();
            ClusterRecord? record = await reading;
            if (origin == DataOrigin.Copy && SeparatesCopy)
            {
                _copied = new VolumeContent(data.ClusterId, data.LogEnd.Term, data.LogEnd.Index);
                throw run.End(RunEnd.Copy, rejection!);
            }
            if (data.IsRemoved)
                throw run.End(RunEnd.Removed, Replacement.OfRemoved(run.Options, data.MemberId, []));
            // A recovered member would tell the members of the recorded cluster that they are removed.
            if (record?.FindMismatch(data.ClusterId, set) is { } mismatch)
                throw run.End(RunEnd.OtherCluster, mismatch);
            if (rejection is null)
                return;
            await waiting.ReportAsync(rejection, run.Stopping);
        }
    }

    public PortServices Attach(MemberRun run)
    {
        ManagedServices? services = Pki?.Attach(run);
        ManagedMember? managed = services?.Member;
        bool knowsCallers = set.Kubernetes is not null && ChecksClientCertificates;
        if (managed is not null && !knowsCallers)
            run.Member.Health.Add("statefulset-callers", HealthRisk.Security, static () => [s_unknownCallers]);
        ClientSecrets? secrets = managed is null ? null : new(managed, list: new(run.Member), set.Cached, clock, log);
        _pod = new PodMember(run, run.Member, set, calls, () => managed?.Keeper.Authority, clock, log)
        {
            CreatesRoot = knowsCallers || RootPassword.Length > 0,
            MayBeRestored = Backups.RestoreFrom.Length > 0,
            RootPassword = RootPassword,
            Clients = knowsCallers ? new DeclaredClients(run.Member, set.Cached, secrets, log) : null,
        };
        return new PodServices(_pod.Admission, services);
    }

    public Task InitializeAsync(MemberRun run)
    {
        PodMember pod = _pod!;
        pod.StartJobs();
        return pod.InitializeAsync(run.Stopping);
    }

    /// <remarks>A member that is removed while it serves is being scaled away, so its pod exits.</remarks>
    public bool CanRejoinAfter(RunOutcome outcome) =>
        outcome is { End: RunEnd.LostLog or RunEnd.OtherCluster or RunEnd.Copy } or { End: RunEnd.Removed, HasServed: false };

    /// <summary>Reports the reason until the pod is stopped. Only new settings can help, and they come with a new pod.</summary>
    private async Task StayOutAsync(BootException reason, CancellationToken stopping)
    {
        for (var waiting = new WaitReport(set, clock, log); ; await Task.Delay(IdentityCheck.RetryPause, clock, stopping))
            await waiting.ReportAsync(reason, stopping);
    }
}
