using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Health;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Kubernetes.Clients;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Etcd.Server.Workers;

namespace Etcd.Kubernetes.Running;

/// <summary>What a running member does for its StatefulSet. It follows a <see cref="ScaleDown"/>, and while it leads, it keeps the
/// record and the clients current.</summary>
/// <param name="authority">Gives null without <c>--ca-dir</c>.</param>
internal sealed class PodMember(
    MemberRun run, Member member, StatefulSet set, IPodCalls calls, Func<ClusterAuthority?> authority, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(3), s_apiPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_votersPause = TimeSpan.FromMilliseconds(200);

    private readonly RivalCluster _rivals = new(member, set, calls, clock);
    private readonly Outage _size = new("cannot follow its StatefulSet's size", clock);
    private readonly Outage _record = new("cannot keep the record of its StatefulSet", clock);
    private readonly Outage _clients = new("cannot keep the declared clients current", clock);

    public PodAdmission Admission { get; } = new(member, set, run.Options.MaxLearners, authority, log);

    /// <summary>A new cluster turns authentication on.</summary>
    public bool CreatesRoot { get; init; }

    /// <summary>Empty for a root that is known by its certificate.</summary>
    public string RootPassword { get; init; } = "";

    /// <summary>The settings name a backup, which may come from a cluster without authentication.</summary>
    public bool MayBeRestored { get; init; }

    /// <summary>Null unless members have clients to look after.</summary>
    public DeclaredClients? Clients { get; init; }

    private bool Leads => member.LeaderId == member.MemberId;

    /// <summary>Before the log is replayed, that is also true of members that are not alone.</summary>
    private bool SeemsAlone => member.Cluster.Current.Voters.All(voter => voter.Id == member.MemberId);

    private bool SeemsNew => SeemsAlone && member.Kv.CurrentRevision <= 1;

    private bool MayLackRoot => SeemsNew || (SeemsAlone && MayBeRestored);

    /// <summary>Makes a new cluster fit for clients, before the client port opens. After a crash, the next start repeats it.</summary>
    /// <exception cref="BootException">More pods run another cluster.</exception>
    public async Task InitializeAsync(CancellationToken cancellationToken)
    {
        if (set.Kubernetes is null && await _rivals.FindAsync(looksFurther: true, cancellationToken) is { } rival)
            throw rival;
        if (MayLackRoot)
            await run.WaitUntilReadyAsync();
        bool isNew = SeemsNew;
        if (MayLackRoot && CreatesRoot)
            await RootAccount.CreateAsync(member, RootPassword, cancellationToken);
        Admission.Open();
        if (isNew)
            await WaitForSecondVoterAsync(cancellationToken);
    }

    /// <summary>Starts the jobs that run beside the member.</summary>
    public void StartJobs()
    {
        (Lifetime owner, Jobs jobs) = (run.Lifetime, run.Jobs);
        UnusedRootPassword.Declare(member, RootPassword);
        if (set.Kubernetes is null)
        {
            jobs.Start(owner, "search for another cluster", _rivals.WatchAsync);
            jobs.Every(owner, s_interval, "voters without pods", new UnlistedVoters(member, set, clock, log).ReportAsync);
            return;
        }
        var events = new PodEvents(set, clock, log);
        var scaleDown = new ScaleDown(member, set, run.Ports.DrainClientsAsync, clock, log);
        member.Health.Add("statefulset", HealthRisk.Service, () => new[] { _size.Problem, _record.Problem }.OfType<HealthProblem>());
        member.Health.Add("statefulset-clients", HealthRisk.Clients, () => _clients.Problem is { } problem ? [problem] : []);
        jobs.Every(owner, s_interval, "pod events", stopping => events.ReportAsync(DescribeHealth(), stopping));
        Repeat(ScaleDown.Interval, "scale-down", scaleDown.StepAsync, _size);
        Repeat(s_interval, "cluster record", KeepRecordAsync, _record);
        Repeat(s_interval, "declared clients", KeepClientsAsync, _clients);

        void Repeat(TimeSpan interval, string name, Func<CancellationToken, Task> step, Outage outage) =>
            jobs.Every(owner, interval, name, async stopping => outage.Record(await TryAsync(step, stopping)));
    }

    private static async Task<BootException?> TryAsync(Func<CancellationToken, Task> job, CancellationToken cancellationToken)
    {
        try
        {
            await job(cancellationToken);
            return null;
        }
        catch (BootException failure)
        {
            return failure;
        }
        catch (EtcdException failure)
        {
            return new BootException(failure.Message, "start the pods that are down");
        }
    }

    /// <summary>Waits until a new cluster has two voters. Until then a write would be on one volume, whose loss would look like a cluster
    /// that never began.</summary>
    private async Task WaitForSecondVoterAsync(CancellationToken cancellationToken)
    {
        var waiting = new WaitReport(set, clock, log);
        while (await TryAsync(CheckAsync, cancellationToken) is { } delay)
        {
            await waiting.ReportAsync(delay, cancellationToken);
            await Task.Delay(delay is KubernetesException ? s_apiPause : s_votersPause, clock, cancellationToken);
            await run.WaitUntilReadyAsync();
        }

        async Task CheckAsync(CancellationToken token)
        {
            await WriteRecordAsync(await set.ReadRecordAsync(token), token);
            if (SeemsNew && await set.ReadReplicasAsync(token) != 1)
                throw new BootException("the new cluster has only one voter so far", "wait until another pod has joined");
        }
    }

    /// <summary>Only what every reader of the namespace may see.</summary>
    private string? DescribeHealth()
    {
        if (!member.HasLeader)
            return "this member has no leader; start the other pods, or if they were scaled away, set the former replicas again";
        string problems = string.Join("; it ", member.Health.Run().SelectMany(static check => check.Problems)
            .Where(static problem => problem.Level >= Severity.Warning).OrderByDescending(static problem => problem.Level)
            .Select(static problem => problem.Summary));
        return problems.Length == 0 ? null
            : $"this member {problems}; run: "
                + ShellLine.Of($"kubectl exec {run.Options.Name} --namespace {set.Kubernetes!.Namespace} -- etcdctl doctor");
    }

    /// <summary>A cluster that serves is not stopped for a record, which may be the wrong one.</summary>
    private async Task KeepRecordAsync(CancellationToken cancellationToken)
    {
        if (member.HasLeader && !Leads)
            return;
        ClusterRecord record = await (Leads ? set.Cached : set).ReadRecordAsync(cancellationToken);
        if (Leads)
            await WriteRecordAsync(record, cancellationToken);
        else if (!member.IsReady && record.FindMismatch(member.ClusterId, set) is { } mismatch)
            run.End(RunEnd.OtherCluster, mismatch);
    }

    private async Task WriteRecordAsync(ClusterRecord record, CancellationToken cancellationToken)
    {
        if (record.FindMismatch(member.ClusterId, set) is { } mismatch)
            throw mismatch;
        ClusterRecord own = record with { ClusterId = member.ClusterId, Authority = authority() ?? record.Authority };
        if (record.ClusterId == 0 || own.Authority?.ToText() != record.Authority?.ToText())
            await set.WriteRecordAsync(own, cancellationToken);
    }

    private Task KeepClientsAsync(CancellationToken cancellationToken) =>
        Leads && member.IsReady && _record.Problem is null && Clients is not null
            ? Clients.UpdateAsync(cancellationToken)
            : Task.CompletedTask;
}
