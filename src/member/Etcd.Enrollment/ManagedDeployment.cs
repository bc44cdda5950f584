using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Server;
using Etcd.Server.Lifecycle;

namespace Etcd.Enrollment;

/// <summary>A member with <c>--ca-dir</c> on a machine. It renews its certificates, and rejoins if it loses its log.</summary>
internal sealed class ManagedDeployment(IFileSystem files, MemberOptions options, MemberPki pki, IRejoinCalls calls) : IDeployment
{
    private readonly Logger _log = pki.Log.For("enrollment");

    /// <summary>Of the present run, from <see cref="Attach"/> on.</summary>
    private RecordKeeper? _record;

    /// <summary>Keeps the endpoints in root's <c>etcdctl.env</c> current, which is always on the real disk.</summary>
    public bool UpdatesEndpoints { get; init; }

    public async Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin)
    {
        await pki.OpenKeysAsync(run);
        var start = new ManagedStart(files, options, pki, calls, new RejoinCheck(run.Ports, files, options), pki.Clock, _log);
        return pki.StartRenewing(run, files, await start.PrepareAsync(rejoin?.Cause, run.Stopping));
    }

    /// <remarks>A member that has moved waits here until its operator has told the cluster.</remarks>
    public async Task CheckIdentityAsync(MemberRun run, DataIdentity data)
    {
        var reminder = new Reminder(pki.Clock);
        while ((await new IdentityCheck(run, data, files, pki.Clock).RunAsync()).Rejection is { } rejection)
        {
            if (reminder.IsDue(rejection.Message))
                _log.Warn("this member stays out of its cluster", LogField.Error(rejection), ("fix", rejection.Fix));
            await Task.Delay(IdentityCheck.RetryPause, pki.Clock, run.Stopping);
        }
    }

    public PortServices Attach(MemberRun run)
    {
        ManagedServices services = pki.Attach(run);
        _record = new RecordKeeper(run.Member, pki.Certificates.Peer.CertificateFile, pki.Clock, _log)
        {
            Files = pki.Certificates.Files,
            OperatorFolder = UpdatesEndpoints ? pki.Certificates.OperatorFolder : null,
        };
        return services;
    }

    public async Task InitializeAsync(MemberRun run)
    {
        if (!_record!.IsFounding)
            return;
        await run.WaitUntilReadyAsync();
        await _record.FoundAsync(run.Stopping);
    }

    public void Serve(MemberRun run) => _record!.Start(run.Lifetime, run.Jobs);

    public bool CanRejoinAfter(RunOutcome outcome) => outcome.End == RunEnd.LostLog;
}
