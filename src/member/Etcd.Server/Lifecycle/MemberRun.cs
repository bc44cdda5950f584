using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Threading;
using Etcd.Server.Boot;
using Etcd.Server.Repairing;
using Etcd.Server.Workers;
using Etcd.Store.Auth;
using Etcd.Store.Membership;

namespace Etcd.Server.Lifecycle;

/// <summary>One run of a member, from its start to its stop: what the runner, the deployment and the ports share.</summary>
public sealed class MemberRun
{
    private Member? _member;
    private volatile RunOutcome? _ending;

    internal MemberRun(Jobs jobs, Func<MemberRun, IPorts> newPorts, CancellationToken stopping)
    {
        (Jobs, Stopping) = (jobs, stopping);
        Ports = newPorts(this);
    }

    /// <summary>Stops all parts of the run, in the reverse order of their start.</summary>
    public Lifetime Lifetime { get; } = new();

    public Jobs Jobs { get; }

    public IPorts Ports { get; }

    /// <summary>Is canceled when the host asks for a stop.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Available once the ports are reserved.</summary>
    public MemberSurroundings Surroundings
    {
        get => field ?? throw new InvalidOperationException("the ports are not reserved yet");
        internal set;
    }

    /// <inheritdoc cref="Surroundings"/>
    public MemberOptions Options => Surroundings.Options;

    /// <summary>Available from <see cref="IDeployment.Attach"/> on.</summary>
    public Member Member
    {
        get => _member ?? throw new InvalidOperationException("the member has not started yet");
        internal set => _member = value;
    }

    /// <summary><see cref="Server.Member.Stopped"/>, completed on the runner's scheduler. The member completes its own task in the thread
    /// pool, which the simulator does not control.</summary>
    internal Task<Exception?> Stopped => field ??= RelayStopAsync();

    /// <summary>Set by the check of the identity if the member has to tell the cluster its new address.</summary>
    internal PendingMove? PendingMove { get; set; }

    /// <summary>Ends the run with that outcome, and stops the member if it runs. Any thread.</summary>
    /// <returns>The cause, for a phase to throw.</returns>
    public BootException End(RunEnd end, BootException cause)
    {
        _ending = new RunOutcome(end, cause);
        if (_member is { Stopped.IsCompleted: false })
            _member.Stop(cause);
        return cause;
    }

    /// <summary>Waits until the member serves every call.</summary>
    /// <exception cref="BootException">It has stopped instead.</exception>
    public async Task WaitUntilReadyAsync()
    {
        await Task.WhenAny(Member.Ready, Stopped).WaitAsync(Stopping);
        // A member that breaks first rejects its requests, also the one that would have made it ready, and then says what broke.
        if (Member.Stopped.IsCompleted || Member.Ready.IsFaulted)
            throw ExplainEarlyStop(await Stopped.WaitAsync(Stopping));
        await Member.Ready;
        // A socket thread has made it ready, and a host may block the thread on which its start returns.
        await ThreadRules.MoveToPool();
    }

    internal RunOutcome OutcomeOf(Exception cause) => _ending is { } named && named.Cause == cause ? named : cause switch
    {
        DamageException => new(RunEnd.Damaged, cause),
        LostLogException => new(RunEnd.LostLog, cause),
        OperationCanceledException when Stopping.IsCancellationRequested => new(RunEnd.Stopped, cause),
        _ => new(RunEnd.Failed, cause),
    };

    private async Task<Exception?> RelayStopAsync() => await Member.Stopped;

    private BootException ExplainEarlyStop(Exception? cause)
    {
        IReadOnlyList<StoredMember> members = Member.Cluster.Current.Members;
        return cause switch
        {
            null => End(RunEnd.Removed, Replacement.OfRemoved(Options, Member.MemberId, members)),
            BootException explained => explained,
            AmbiguousNameException name => Broken(name.Fix),
            _ when DiskErrors.SimpleFixFor(cause) is { } fix => Broken($"{fix}, and start it again"),
            _ => Broken(Replacement.FixFor(Options, Member.MemberId, members, hasData: true)),
        };

        BootException Broken(string fix) => new(cause.Message, fix, ProcessEnd.BrokenStatus, cause);
    }
}
