namespace Etcd.Foundation.Remedies;

/// <summary>Members that run as <c>etcd.service</c>. No other advice names systemd's programs.</summary>
/// <param name="mayLackService">Some may have been started by hand, so commands that need the service get a note.</param>
public sealed class SystemdService(IReadOnlyList<string> machines, bool mayLackService) : Deployment
{
    public const string Reload = "systemctl daemon-reload", SetEnvironment = "systemctl set-environment";

    private const string ReadLog = "journalctl --unit=etcd --lines=50";

    /// <summary>Starts the member, or shows why it does not start. The start of a member that waits for a repair or a key never returns,
    /// and the log of one that has lost its data has the commands that replace it.</summary>
    private const string Start = "timeout 20 systemctl start etcd || " + ReadLog;

    private const string RunByHand =
        "run its own command instead of systemctl. After a set-up with --dir, that is `etcd --config-file DIR/etcd.yaml`";

    private const string ReadOutput = "read its standard error instead of the journal";

    /// <summary>Whether this process is the packaged service.</summary>
    /// <remarks>systemd sets the first variable for every unit, and packaging/etcd.service sets the second.</remarks>
    public static bool RunsThisProcess =>
        Environment.GetEnvironmentVariable("INVOCATION_ID") is not null && Environment.GetEnvironmentVariable("DAEMON_ARGS") is not null;

    /// <summary>A command for advice that arises only under systemd, because the caller has read or written that unit.</summary>
    public static string Command(string verb, string unit = "etcd") => ShellLine.Of($"systemctl {verb:ready} {unit}");

    /// <inheritdoc cref="Command"/>
    public static string Journal(string unit) => ShellLine.Of($"journalctl --unit={unit}");

    public override Remedy Render(MachineAction action, string argument = "") => action switch
    {
        MachineAction.Start => WithService(Start, RunByHand),
        MachineAction.StartOrRecover => WithService(Start + " # if most members are lost for good: etcdutl recover --help", RunByHand),
        MachineAction.ForceNewCluster => WithService(
            $"{SetEnvironment} ETCD_FORCE_NEW_CLUSTER=true && systemctl restart etcd; "
                + "systemctl unset-environment ETCD_FORCE_NEW_CLUSTER",
            RunByHand),
        MachineAction.Upgrade => new("apt install ./etcd_*.deb", machines),
        MachineAction.ReadLog => WithService(ReadLog, ReadOutput),
        MachineAction.ReadFailedChecks => WithService("journalctl --unit=etcd --grep='health check failed' --lines=10", ReadOutput),
        MachineAction.ReadKernelLog => new("journalctl --dmesg --priority=warning --lines=50; cat /proc/pressure/io", machines),
        MachineAction.FreeDiskSpace => new("journalctl --vacuum-size=100M; df --human-readable", machines),
        MachineAction.RaiseDiskPriority => new("ionice --class=best-effort --classdata=0 --pid $(pidof etcd)", machines),
        MachineAction.RaiseCpuPriority => WithService(
            "systemctl set-property etcd CPUWeight=1000; top -b -n 1 | head -n 15", "start it with `nice -n -5` instead"),
        // A member does not tell whether its limit comes from the unit, a setting or the machine, and each is raised in another way.
        MachineAction.ShowMemoryLimits => WithService(
            "systemctl show etcd --property=MemoryMax; grep -ris memory.limit /etc/etcd /etc/default/etcd; grep MemTotal /proc/meminfo",
            "look for memory-limit in DIR/etcd.yaml"),
        MachineAction.SynchronizeClock => new("timedatectl set-ntp true", machines),
        MachineAction.StopAll => WithService("systemctl stop etcd", "end its process instead"),
        MachineAction.ReadRepairs => InWords("read `journalctl --unit=etcd --grep=server/repair --lines=10`"),
        MachineAction.PrintRecentLog => new("journalctl -u etcd --since -1h", machines),
        MachineAction.FindSetting =>
            InWords(ShellLine.Of($"find the setting with `systemctl cat etcd | grep -i {argument}; "
                + $"grep -ris {argument} /etc/etcd /etc/default/etcd`")),
        MachineAction.AllowWriting => InWords($"add ReadWritePaths={argument} with `systemctl edit etcd`"),
        MachineAction.MountForWriting =>
            InWords($"mount it for writing; under systemd, add ReadWritePaths={argument} to [Service] with: "
                + $"{PosixShell.Sudo}systemctl edit etcd"),
        MachineAction.ListConnections =>
            new(ShellLine.Of($"ss --tcp --numeric --processes state established {$"( sport = :{argument} )"}"), machines),
        MachineAction.Run => new(argument, machines),
        _ => throw new ArgumentOutOfRangeException(nameof(action)),
    };

    private Remedy WithService(string command, string otherwise) =>
        new(command, machines, mayLackService ? $"if the member was started by hand, {otherwise}" : "");
}
