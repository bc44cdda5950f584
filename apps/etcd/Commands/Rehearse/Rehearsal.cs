using Etcd.App.Commands.Check;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Doctor.Moving;
using Etcd.Foundation;
using Etcd.Hosting.Restarting;
using Etcd.Server.Boot;
using Etcd.Store.Comparing;

namespace Etcd.App.Commands.Rehearse;

/// <summary>The steps of a rehearsal, and what each says in the report.</summary>
internal sealed class Rehearsal(RunningMember member, CommandRun run, ProgressLine progress)
{
    private const string ReportIt = "do not move yet, and report this to the project";

    private readonly RehearsalReport _report = new();

    public async Task<RehearsalReport> RunAsync(CancellationToken interrupted)
    {
        progress.Show(static () => "checking the member and its settings");
        using MemberClient client = await MemberClient.ConnectAsync(member, run, interrupted);
        using MemberProgram? running = run.Flags.IsChanged(RehearseCommand.GoProgram) ? null : new MemberProgram(member);
        string goProgram = running?.Path ?? Existing(run.Flags.Text(RehearseCommand.GoProgram));
        _report.Add("member", Outcome.Note, $"{member.Options.Member.Name} runs Go's etcd {client.Status.Version}");
        AddSettings(await member.CheckAsync(interrupted));
        AddDoctor(await client.AskDoctorAsync(member.Options, interrupted));
        using var scratch = new ScratchFolder(run.Flags.Text(RehearseCommand.ScratchDirectory), 2 * client.Status.DbSize, interrupted);
        try
        {
            var log = new LogTrial(member, client, scratch, progress);
            ReplayComparison replay = await log.RunAsync(run.Flags);
            AddReplay(replay);
            // The servers build indexes of their own, so the replay's memory goes back to the system first.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
            progress.Show(static () => "starting this server on the copy");
            var trial = new ServersOnCopy(scratch, log.Ours, member.Options.Member.Backend.QuotaBackendBytes);
            if (await StartOursAsync(trial) is { } ours && replay.Differences.Count == 0)
                await GoBackAsync(trial, goProgram, ours, log);
            scratch.Cancellation.ThrowIfCancellationRequested();
            return _report;
        }
        catch (Exception failure) when (scratch.Shortage is { } shortage)
        {
            throw new BootException(shortage.Message, shortage.Fix, cause: failure);
        }
    }

    private static string Existing(string program) =>
        File.Exists(program) ? Path.GetFullPath(program) : throw new UsageException($"--go-program: there is no file {program}");

    private void AddSettings(CheckReport check)
    {
        // The move changes nothing about a reboot.
        if (check.Problems.All(static problem => problem.Need == NextBoot.Reboot))
            _report.Add("settings", Outcome.Ok, $"this server accepts the settings and files of {member.Origin}");
        foreach (CheckProblem problem in check.Problems)
            _report.Add("settings", problem.Need == NextBoot.Reboot ? Outcome.Warning : Outcome.Failed, problem.Message, problem.Fix);
        foreach (string warning in check.Warnings.Where(each => !member.ObsoleteCaVariables.Contains(each.Split(' ')[0])))
            _report.Add("settings", Outcome.Warning, warning);
        foreach (string variable in member.ObsoleteCaVariables)
        {
            _report.Add(
                "settings", Outcome.Warning,
                $"Go's etcd ignores {variable}; this server will reject callers without a certificate of that CA", "remove the variable");
        }
        if (member.Sets("enable-v2"))
            _report.Add("settings", Outcome.Warning, "the v2 API is on, and a rehearsal does not cover its keys");
    }

    /// <summary>Doctor cannot see whether its advice was followed, so only an alarm fails a rehearsal.</summary>
    private void AddDoctor(MoveReport doctor)
    {
        MoveDifference[] shown = [.. doctor.Differences.Where(static each => each.NeedsAction || each.Id == "memory")];
        foreach (MoveDifference difference in shown)
        {
            Outcome outcome = difference.Id == MoveReport.AlarmId ? Outcome.Failed
                : difference.NeedsAction ? Outcome.Warning : Outcome.Note;
            if (difference.Id != "legacy-clients" || !member.Sets("auth-legacy-clients"))
                _report.Add("cluster", outcome, difference.Message, difference.Fix);
        }
        if (doctor.WhyAlarmsAreUnknown is { } cause)
            _report.Add("cluster", Outcome.Incomplete, $"cannot list the alarms: {cause}", "repeat this when the cluster has a quorum");
        foreach (string gap in doctor.Gaps)
            _report.Add("cluster", Outcome.Incomplete, $"doctor has not seen everything: {gap}");
        int others = doctor.Differences.Count - shown.Length;
        _report.Add("cluster", Outcome.Note, $"`etcdctl doctor --before-move` lists {others} more differences");
    }

    private void AddReplay(ReplayComparison replay)
    {
        _report.Replay = replay;
        string kinds = string.Join(", ", replay.Entries.OrderByDescending(static one => one.Value).Select(one => $"{one.Value} {one.Key}"));
        if (replay.Entries.Count > 0)
            _report.Add("replay", Outcome.Note, $"{replay.Entries.Values.Sum()} entries: {kinds}");
        string hint = run.Flags.IsChanged(RehearseCommand.Snapshot) ? Snapshots.RestoreHint : "";
        foreach (Difference difference in replay.Differences)
        {
            string cause = difference.FirstRevision > 0 && replay.Suspect is { } entry ? $", where this server has rejected {entry}" : "";
            _report.Add(
                "replay", Outcome.Failed, $"the result differs from Go's database in {difference}{cause}",
                $"{hint}do not move yet; see docs/start/rehearse.md#if-the-result-differs");
        }
        if (replay.Differences.Count == 0 && replay.NewestComparedPut > replay.FirstRevision)
        {
            _report.Add(
                "replay", Outcome.Ok,
                $"from revision {replay.FirstRevision} to {replay.LastRevision}, this server gets the same keys, leases, users, roles, "
                + "alarms and member ids as Go's etcd");
        }
        else if (replay.Differences.Count == 0)
        {
            _report.Add(
                "replay", Outcome.Incomplete, "the entries have left no new value in the database, so no write was compared",
                "repeat this while clients write, with a longer --duration, or with an older --snapshot");
        }
        if (replay.FirstRevision > 1)
            _report.Add("replay", Outcome.Note, "older data was taken as it is; `etcdctl doctor` compares it with the other members'");
        if (replay.CompactedRevision > replay.FirstRevision)
            _report.Add("replay", Outcome.Note, $"values that the compaction at {replay.CompactedRevision} has removed were not compared");
        if (replay.HasV2Keys)
            _report.Add("replay", Outcome.Incomplete, "clients write v2 keys, which a rehearsal does not compare");
    }

    /// <returns>Null if it has failed.</returns>
    private async Task<Served?> StartOursAsync(ServersOnCopy trial)
    {
        (Served? ours, string failure) = await trial.RunAsync(Environment.ProcessPath!);
        // Leases expire in the copy, so a server may have a higher revision than it found.
        if (ours is null || ours.Facts.Revision < _report.Replay.LastRevision)
        {
            string problem = ours is null ? failure : $"it has only revision {ours.Facts.Revision}";
            _report.Add("start", Outcome.Failed, $"this server does not serve the copy: {problem}", ReportIt);
            return null;
        }
        _report.MemoryBytes = ours.MemoryBytes;
        string cost = $"{ours.StartTime.TotalSeconds:0.0} s, in {ByteCount.Format((ulong)ours.MemoryBytes)} of memory without clients";
        _report.Add("start", Outcome.Ok, $"this server serves the copy after {cost}");
        return ours;
    }

    private async Task GoBackAsync(ServersOnCopy trial, string program, Served ours, LogTrial log)
    {
        const string Step = "way-back", Fix = "give --go-program the server of Go's etcd, in the cluster's release";
        progress.Show(static () => "starting Go's etcd on the copy");
        (Served? go, string failure) = await trial.RunAsync(program);
        if (go is null)
            _report.Add(Step, Outcome.Failed, $"Go's program does not start on what this server wrote: {failure}", Fix);
        else if (go.Facts.IsOurs)
            _report.Add(Step, Outcome.Incomplete, $"{program} is this server", Fix);
        else if (go.Facts.Revision < ours.Facts.Revision)
            _report.Add(Step, Outcome.Failed, $"Go's etcd finds revision {go.Facts.Revision} instead of {ours.Facts.Revision}", ReportIt);
        else if (log.CompareKeys(trial.Database, _report.Replay.LastRevision) is { } difference)
            _report.Add(Step, Outcome.Failed, $"after both servers have run, the copy differs in {difference}", ReportIt);
        else
            _report.Add(Step, Outcome.Ok, $"Go's etcd {go.Version} serves what this server wrote, with all keys");
    }
}
