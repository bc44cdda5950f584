using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Platform;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Settings;

namespace Etcdutl.Restore;

/// <summary>The result of a <see cref="RestoreJob"/> that <c>restore</c> or <c>recover</c> has run to its end.</summary>
/// <param name="Owner">The owner of the new files; null if that is the user who runs the command.</param>
/// <param name="Asides">The folders that have the old data.</param>
internal sealed record FinishedRestore(RestoreReport Report, FileOwner? Owner, IReadOnlyList<string> Asides)
{
    /// <summary>The numbers of the timelines that the job has fenced.</summary>
    public IReadOnlyList<int> Fenced { get; private init; } = [];

    public static async Task<FinishedRestore> RunAsync(CommandRun run, RestoreJobRequest request, Keyring keys, ServiceUnit? unit)
    {
        FileOwner? placeOwner = DataOwner.OfPlace(request.DataDirectory);
        using var progress = new ProgressLine(run.Terminal, TimeProvider.System);
        using RestoreJob job = new ShownProgress(progress).NewJob(request, keys);
        RestoreReport report = await job.PrepareAsync(run.Interrupted);
        FileOwner? owner = DataOwner.Choose(unit, job.OldMember, placeOwner);
        IReadOnlyList<int> fenced = await job.FenceAsync(run.Interrupted);
        IReadOnlyList<string> asides = job.Complete(owner);
        foreach (string undone in job.Undone)
            run.End(CommandOutcome.Incomplete(undone));
        run.Report(json => json.Member("changed", true).Member("name", request.Members.OwnName).Id("memberId", report.MemberId)
            .Id("clusterId", report.ClusterId).Member("revision", report.Data.Content.Revision)
            .Member("point", report.Data.Point?.ToString()).Member("dataDir", request.DataDirectory).Member("oldData", asides)
            .Member("fenced", fenced.Count > 0));
        return new FinishedRestore(report, owner, asides) { Fenced = fenced };
    }
}
