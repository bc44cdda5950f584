using System.Net;
using System.Net.Sockets;
using Etcd.App.Commands.Check;
using Etcd.App.Commands.Secret;
using Etcd.App.Commands.Service;
using Etcd.Certificates.Files;
using Etcd.Cli;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Restoring.Job;
using Etcd.Server.Boot;
using Etcd.Server.Peers;

namespace Etcd.App.Commands.Setup;

/// <summary>The steps that <c>etcd init</c> and <c>etcd join</c> share. Either can be killed at any point and repeated.</summary>
/// <remarks>The record is written first, as "preparing", and last. A member does not start in between.</remarks>
internal sealed class MemberSetup(MemberPlan plan, CommandRun run)
{
    /// <summary>A file with one of these is a member's. Any other is what an operator has prepared.</summary>
    private static readonly string[] s_ofMember =
        ["name", "config-file", "DAEMON_ARGS", "wal-dir", "initial-cluster", "listen-peer-urls", "cert-file", "managed-dir"];

    public static MemberRecord Preparing { get; } = new(MemberStage.Preparing, 0, []);

    /// <summary>Null without <c>--tpm</c>.</summary>
    public TpmSecrets? Tpm { get; } = TpmSecrets.TakeFrom(plan, run);

    public MemberFolder Folder { get; } = new(plan, run.Terminal);

    /// <summary>A member that is known by a host name listens on every address.</summary>
    public bool IsLocal => !IPAddress.TryParse(Folder.Address, out IPAddress? address)
        || PeerSource.IsLocal(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    public MemberRecord? ReadRecord() => MemberRecord.Read(Folder.RecordFile, ManagedFiles.Real);

    public void CheckNoSettings(MemberRecord? record, string command)
    {
        if (record is { Stage: MemberStage.Preparing })
            return;
        foreach (SettingsFile file in record is null ? Folder.AllSettings : [])
        {
            // An operator may prepare a wal-dir. CheckNoData looks into it. The RPM's file spells out the default name.
            string[] harmless = file.Has("name", "default") ? ["wal-dir", "name"] : ["wal-dir"];
            if (s_ofMember.Except(harmless).Where(file.Values.ContainsKey).ToArray() is [_, ..] flags)
            {
                throw new JoinException(
                    $"{file.Path} sets {string.Join(", ", flags)}, and {command} does not overwrite another member's settings",
                    "if no member runs with them, remove those lines");
            }
        }
        if (Folder.WalDirectory.Length > 0 && !Path.IsPathRooted(Folder.WalDirectory))
            throw new JoinException($"the wal-dir in {Folder.Settings.Path} is a relative path", "write it as an absolute path");
        string[] own = [Folder.ClientFile, .. Folder.ManagedFolders];
        if (own.FirstOrDefault(HasContent) is { } found)
        {
            string move = record is null ? MoveAside(found) : SetMemberAside(own);
            throw new JoinException(
                $"{found} exists, and {command} does not overwrite a member's files",
                Folder.IsPackaged
                    ? $"if they are no longer needed: {SystemdService.Command("stop")} && {move}"
                    : $"choose another --dir; or, if they are no longer needed, stop that member and run: {move}");
        }
    }

    public void CheckNoData()
    {
        if (Folder.IsPackaged)
            run.Terminal.Out.Write(PackagedService.SetUnusedStoreAside(Folder));
        // --dir may name a data directory by mistake.
        if (new[] { Folder.DataDirectory, Folder.Root }.Select(static path => Path.Combine(path, "member")).FirstOrDefault(HasContent)
            is { } data)
        {
            string stop = Folder.IsPackaged ? $"{SystemdService.Command("stop")} &&" : "stop that member and run:";
            throw new JoinException(
                $"{Path.GetDirectoryName(data)} holds the data of a member", $"if it is no longer needed, {stop} {MoveAside(data)}");
        }
        if (Folder is { WalDirectory: [_, ..] log, HasLog: true })
            throw new JoinException($"{log}, the wal-dir of its settings, holds the log of a member", "move the files in that folder away");
    }

    /// <summary>Keeps a second command out of the folder until this one exits.</summary>
    public FileStream Lock()
    {
        if (Folder.IsPackaged)
            PackagedService.Check(Folder);
        return Lock(Folder.Root);
    }

    /// <inheritdoc cref="Lock()"/>
    public static FileStream Lock(string folder)
    {
        string path = Path.Combine(folder, ".setup.lock");
        try
        {
            Directory.CreateDirectory(folder);
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
        }
        catch (IOException) when (File.Exists(path))
        {
            throw new JoinException($"another etcd init, join or secret is writing to {folder}", "wait for it, or choose another --dir");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new JoinException($"cannot write to {folder}: {InputFile.Reason(error)}", "choose a --dir that this user can write");
        }
    }

    public void Begin(MemberRecord record)
    {
        if (Folder.IsPackaged)
            PackagedService.Stop();
        ClusterSetup.CreateFolder(Folder.SslFolder);
        Folder.Layout.RemoveLeftovers([""]);
        record.Write(Folder.RecordFile, ManagedFiles.Real);
    }

    public void ChangeSettings(Action<SettingsMerge> change)
    {
        foreach (SettingsFile file in Folder.AllSettings)
        {
            change(new SettingsMerge(file, Folder, Tpm, run));
            Tpm?.Save();
            file.Save();
        }
    }

    public void Finish(MemberRecord record)
    {
        if (Folder.IsPackaged)
            PackagedService.Install(Folder);
        else
            ClusterSetup.CreateFolder(Folder.LogFolder, isPrivate: true);
        record.Write(Folder.RecordFile, ManagedFiles.Real);
    }

    /// <summary>Prints the result of a set-up. It says "Start it", and is done, only if <c>etcd check</c> finds nothing.</summary>
    /// <param name="known">What the command itself has found.</param>
    public async Task ReportChangeAsync(ulong memberId, BootException? known = null, RestoreReport? restored = null)
    {
        string flag = Folder.IsPackaged ? "" : ShellLine.Of($" --config-file {Folder.ConfigFile}");
        string start = Folder.IsPackaged ? SystemdService.Command("enable --now") : ShellLine.Of($"etcd{flag:ready}");
        CheckReport report = await CheckAsync(known);
        if (report.WarningLines.Length > 0)
            run.Terminal.Out.Write($"\nBefore you start it, read these warnings about {Folder.Settings.Path}:\n{report.WarningLines}");
        string when = run.Outcome.Ending == Ending.Done ? "Start it" : "When you have done what is left, start it";
        run.Terminal.Out.WriteLine(report.IsReady ? $"\n{when}:\n  {start}" : $"""

            It is not ready to start. Its settings and variables are in {Folder.Settings.Path}.
            {report.ProblemLines}When that is corrected:
              {ShellLine.Of($"etcd check{flag:ready} && {start:ready}")}
            """);
        run.Terminal.Out.WriteLine(ShellLine.Of($"Act as root in this shell:\n  . {Folder.ClientFile}"));
        Report(memberId, report, isChanged: true, restored);
    }

    /// <summary>Ends a command with <c>--if-needed</c> on a machine that has been set up.</summary>
    /// <exception cref="JoinException">The machine is not the member that was asked for, or that is unknown.</exception>
    public async Task ConfirmUnchangedAsync(MemberRecord record, Invitation? invitation)
    {
        await new FinishedSetup(plan, Folder, record).VerifyAsync(invitation, run.Interrupted);
        CheckReport report = await CheckAsync(known: null);
        run.Terminal.Out.Write($"Unchanged: {plan.Name} is already set up in {Folder.Root}.\n{report.WarningLines}{report.ProblemLines}");
        Report(record.Id, report, isChanged: false, restored: null);
    }

    /// <summary>Only a warning: the name may be published later, or lead to this machine through address translation.</summary>
    public void WarnOfHostName()
    {
        string host = Folder.Address;
        if (IPAddress.TryParse(host, out _))
            return;
        const string Effect = "members and etcdctl reach this one only when the name leads here; correct it in DNS or /etc/hosts";
        try
        {
            if (Dns.GetHostAddresses(host) is var found && !found.Any(PeerSource.IsLocal))
                run.Note($"warning: {host} is {found.FirstOrDefault()}, which is not an address of this machine: {Effect}");
        }
        catch (SocketException)
        {
            run.Note($"warning: {host} does not resolve on this machine: {Effect}");
        }
    }

    private async Task<CheckReport> CheckAsync(BootException? known)
    {
        known ??= Folder.IsPackaged ? PackagedService.FindUnreadSettings(Folder) : null;
        CheckReport report = await CheckCommand.CheckAsync(run, Folder.IsPackaged ? "" : Folder.ConfigFile);
        // Stored by sharp.3: members with both etcd.conf and etcd.yaml.
        report = report.WithWarnings(
            from other in Folder.AllSettings.Skip(1)
            from name in other.Values.Keys.Except(Folder.Settings.Values.Keys)
            select $"{name} is only in {other.Path}, so a member that starts with {Folder.Settings.Path} lacks it");
        return known is null ? report : report.WithProblems(known);
    }

    private void Report(ulong memberId, CheckReport check, bool isChanged, RestoreReport? restored)
    {
        if (!check.IsReady)
            run.End(CommandOutcome.Incomplete($"{plan.Name} is set up, but not ready; correct each problem until `etcd check` passes"));
        run.Report(json =>
        {
            json.Member("changed", isChanged).Member("name", plan.Name).Id("memberId", memberId).Member("clientUrl", Folder.ClientUrl)
                .Member("peerUrl", Folder.PeerUrl).Member("settingsFile", Folder.Settings.Path).Member("etcdctlEnv", Folder.ClientFile);
            if (restored is { Data: var data })
                json.Id("clusterId", restored.ClusterId).Member("revision", data.Content.Revision).Member("time", data.Plan?.Time);
            check.WriteTo(json);
        });
    }

    /// <summary>The command that frees the folder for another member. The operator's files and settings stay, such as the encryption key
    /// and the line that names it.</summary>
    private string SetMemberAside(string[] own)
    {
        string aside = Path.Combine(Folder.Root, OldName()), data = Path.Combine(Folder.DataDirectory, "member");
        List<string> steps = [ShellLine.Of($"mkdir -m 700 {aside:path}"), ShellLine.Of($"mv {own.Where(Path.Exists):path} {aside:path}")];
        foreach (SettingsFile file in Folder.AllSettings.Where(static file => s_ofMember.Any(file.Values.ContainsKey)))
        {
            IEnumerable<string> names = s_ofMember.Where(file.Values.ContainsKey)
                .Select(flag => file.Path == Folder.ConfigFile ? flag : FlagTable.Find(flag)?.Variable ?? flag);
            string script = $"s/^ *(export )?({string.Join('|', names)}) *[:=]/#&/";
            steps.Add(ShellLine.Of($"sed -i -E {script} {file.Path:path}"));
        }
        return string.Join(" && ", HasContent(data) ? steps.Append(MoveAside(data)) : steps);
    }

    private static string MoveAside(string path) => ShellLine.Of($"mv {path:path} {$"{path}.{OldName()}":path}");

    private static string OldName() => $"old-{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}";

    private static bool HasContent(string path) => File.Exists(path) || (Directory.Exists(path)
        && Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories).Any(static file => Path.GetExtension(file) != ".tmp"));
}
