using Etcd.Cli;
using Etcd.Foundation.Files;
using Etcd.Restoring.Offline;
using Etcd.Settings;

namespace Etcdutl.Restore;

/// <summary>The member that a restore is for: its settings, with the command's flags over them.</summary>
/// <param name="PeerUrls">Null if nothing says them.</param>
/// <param name="InitialCluster">Of the settings; null if they have none.</param>
/// <param name="JoinsOthers">It found its cluster by joining or by discovery, so its settings need not list that.</param>
/// <param name="Origin">Where the settings are from.</param>
/// <param name="Unit">Null if they are not from a unit.</param>
/// <param name="Variables">The server's.</param>
internal sealed record RestoredMember(
    string Name, string DataDirectory, string WalDirectory, string? PeerUrls, string? InitialCluster, bool JoinsOthers, string Origin,
    ServiceUnit? Unit, IReadOnlyDictionary<string, string> Variables, string? EncryptionKey = null)
{
    private const string EnvFile = "env-file", UnitFlag = "unit", UsualUnit = ServerLaunch.UsualUnit;
    private const string Fix = "name the member's settings with --config-file, --env-file or --unit, or give --name and --data-dir";

    /// <summary>The YAML file that its settings are from, if they are.</summary>
    public string? ConfigFile { get; init; }

    /// <summary>The archive in its settings; null if they name none.</summary>
    public string? ArchiveUrl { get; init; }

    /// <summary>Its cluster is a managed one.</summary>
    public bool ManagesCertificates { get; init; }

    /// <summary><c>etcd init</c> has just set it up, so no member of the backup has a certificate that it accepts.</summary>
    public bool HasNewCas { get; init; }

    public static Flag[] Flags() =>
    [
        Flag.Text(MemberSettings.ConfigFile, "", "Read the member's settings from this YAML file"),
        Flag.Text(EnvFile, "", "Read the member's settings from this file of ETCD_* variables"),
        Flag.Text(UnitFlag, "", $"Read the member's settings from this systemd unit, a name or a path (default: {UsualUnit})"),
        Flag.Text(MemberSettings.Name, "", "The member's name, instead of the one in its settings"),
        Flag.Text(MemberSettings.DataDirectory, "", $"Its data directory. With this flag {UsualUnit} is not read"),
        Flag.Text(MemberSettings.WalDirectory, "", "Its directory for the write-ahead log, if it has one"),
        Flag.Text(MemberSettings.PeerUrls, "", "Its peer URLs"),
        Flag.Text(MemberSettings.InitialCluster, "", "All members of the restored cluster: name=url,…"),
    ];

    /// <exception cref="OfflineException">There are no settings, or they cannot be read.</exception>
    public static RestoredMember Read(CommandRun run)
    {
        FlagSet flags = run.Flags;
        // An empty one is a script's unset variable, and must not turn a trial into a restore of this machine's member.
        Flag? empty = flags.All.FirstOrDefault(static f => f is { IsChanged: true, Value: "", Name: not MemberSettings.WalDirectory });
        if (empty is not null)
            throw CommandRun.BadArguments($"--{empty.Name} is empty");
        if (new[] { MemberSettings.ConfigFile, EnvFile, UnitFlag }.Count(flags.IsChanged) > 1)
            throw CommandRun.BadArguments("--config-file, --env-file and --unit cannot be set at the same time, choose one");
        try
        {
            return Combine(flags, FindSource(run));
        }
        catch (SettingsException problem)
        {
            throw new OfflineException(problem.Message, Fix, problem);
        }
    }

    private static Source FindSource(CommandRun run)
    {
        FlagSet flags = run.Flags;
        Source From(ServerLaunch launch)
        {
            MemberSettings settings = launch.ReadSettings(warning => run.Terminal.Error.WriteLine($"warning: {warning}"));
            foreach (string name in settings.OtherNames)
            {
                if (NameSuggestion.For(name.Replace('_', '-'), MemberSettings.Names, "") is { Length: > 0 } hint)
                    run.Terminal.Error.WriteLine($"warning: {settings.FilePath ?? launch.Origin}: {name} is not a setting{hint}");
            }
            return new Source(settings.FilePath ?? launch.Origin, settings, launch.Unit);
        }
        Source Required(Source source) =>
            source.Settings.IsEmpty ? throw new SettingsException($"{source.Origin} has no settings of an etcd member") : source;

        if (flags.IsChanged(MemberSettings.ConfigFile))
            return Required(From(ServerLaunch.FromConfigFile(flags.Text(MemberSettings.ConfigFile), run.Terminal.Environment)));
        if (flags.IsChanged(EnvFile))
            return Required(From(ServerLaunch.FromEnvironmentFile(flags.Text(EnvFile))));
        if (!flags.IsChanged(UnitFlag))
        {
            Source environment = From(new ServerLaunch("the ETCD_* variables", [], run.Terminal.Environment));
            if (!environment.Settings.IsEmpty)
                return environment;
            if (flags.IsChanged(MemberSettings.DataDirectory))
                return environment with { Origin = "the flags" };
        }
        return From(ServerLaunch.FromUnit(flags.IsChanged(UnitFlag) ? flags.Text(UnitFlag) : UsualUnit));
    }

    private static RestoredMember Combine(FlagSet flags, Source source)
    {
        MemberSettings settings = source.Settings;
        string InServer(string path) => Path.GetFullPath(Path.Combine(source.Unit?.WorkingDirectory ?? "", path));
        string name = flags.IsChanged(MemberSettings.Name) ? flags.Text(MemberSettings.Name) : settings[MemberSettings.Name] ?? "default";
        string ownData = InServer(settings[MemberSettings.DataDirectory] ?? name + ".etcd");
        string data = flags.IsChanged(MemberSettings.DataDirectory) ? Path.GetFullPath(flags.Text(MemberSettings.DataDirectory)) : ownData;
        // The member may have another working directory, and would then start without the restored data.
        if (source.Unit is null && !flags.IsChanged(MemberSettings.DataDirectory)
            && !Path.IsPathRooted(settings[MemberSettings.DataDirectory]) && !Invocation.Files.DirectoryExists(data))
        {
            throw new OfflineException(
                $"{source.Origin} gives no absolute data directory, and there is none at {data}",
                "name it with --data-dir. If a unit starts the member, use --unit instead");
        }
        // A restore into another directory leaves the member's log alone.
        bool isOwnData = Invocation.Files.ResolvePath(data) == Invocation.Files.ResolvePath(ownData);
        string wal = flags.IsChanged(MemberSettings.WalDirectory) ? flags.Text(MemberSettings.WalDirectory)
            : isOwnData && settings[MemberSettings.WalDirectory] is { } ownWal ? InServer(ownWal)
            : "";
        return new RestoredMember(
            name, data, wal,
            flags.IsChanged(MemberSettings.PeerUrls) ? flags.Text(MemberSettings.PeerUrls) : settings[MemberSettings.PeerUrls],
            settings[MemberSettings.InitialCluster], settings.UsesDiscovery || settings[MemberSettings.ClusterState] == "existing",
            source.Origin, isOwnData ? source.Unit : null, settings.Variables, settings[MemberSettings.EncryptionKey])
        {
            ConfigFile = isOwnData ? settings.FilePath : null,
            ArchiveUrl = settings[MemberSettings.ArchiveUrl],
            ManagesCertificates = (settings[MemberSettings.CaDirectory] ?? settings[MemberSettings.ManagedDirectory]) is not null,
            HasNewCas = settings[MemberSettings.CaDirectory] is { } cas && IsFounding(InServer(Path.Combine(cas, "../ssl/member.state"))),
        };
    }

    // The format is in docs/formats/joining.md#memberstate.
    private static bool IsFounding(string record) =>
        File.Exists(record) && AccessProblem.FindForReading(record) is null && File.ReadLines(record).Contains("stage founding");

    private sealed record Source(string Origin, MemberSettings Settings, ServiceUnit? Unit);
}
