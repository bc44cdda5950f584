using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Foundation.Files;
using Etcd.Restoring;
using Etcd.Restoring.Offline;
using Etcd.Restoring.Offline.Recover;
using Etcd.Settings;
using Etcdutl.Restore;

namespace Etcdutl.Recover;

/// <summary>Where a member's files are.</summary>
/// <param name="Wal">Empty if the log is in the data directory.</param>
internal sealed record Place(string Data, string Wal);

/// <summary>The survivors that a command line names: this machine's member, data directories, and summaries.</summary>
internal sealed class SurvivorSet
{
    private static readonly IFileSystem s_files = Invocation.Files;

    private readonly List<Survivor> _summaries;
    private readonly List<SurvivorDirectory> _directories = [];

    /// <summary>Reads the settings and the summaries, and no data yet.</summary>
    public SurvivorSet(Invocation invocation)
    {
        if (invocation.Arguments.Any(string.IsNullOrWhiteSpace))
            throw CommandRun.BadArguments("an argument is empty");
        ILookup<bool, string> words =
            invocation.Arguments.ToLookup(static word => SurvivorSummary.LooksLike(word) && !Path.Exists(word.Split(':')[0]));
        _summaries = [.. words[true].Select(SurvivorSummary.Parse)];
        Place[] given = [.. words[false].Select(ParsePlace)];
        if (given.Length == 0 || SettingsFlags().Any(flag => invocation.Flags.IsChanged(flag.Name)))
            Own = RestoredMember.Read(invocation);
        IEnumerable<Place> own = Own is null ? []
            : [new Place(Own.DataDirectory, Own.WalDirectory.Length > 0 ? Path.GetFullPath(Own.WalDirectory) : "")];
        Places = [.. own.Concat(given).DistinctBy(static place => s_files.ResolvePath(place.Data), StringComparer.Ordinal)];
        Keys = KeyFlag.Read(invocation, Own?.EncryptionKey, Own?.Variables);
    }

    /// <summary>The member that the flags or this machine's settings describe; null if the command has only directories.</summary>
    public RestoredMember? Own { get; }

    /// <summary>That of <see cref="Own"/> first.</summary>
    public IReadOnlyList<Place> Places { get; }

    public Keyring Keys { get; }

    public IReadOnlyList<SurvivorDirectory> Directories => _directories;

    /// <summary>Those with a readable log, directories first. A summary of one of the directories counts once.</summary>
    public IReadOnlyList<Survivor> All =>
    [
        .. _directories.Select(static directory => directory.Survivor).OfType<Survivor>()
            .Concat(_summaries.Where(summary => !_directories.Exists(directory => IsSame(directory.Survivor, summary)))
                .DistinctBy(SurvivorSummary.Write)),
    ];

    public static IEnumerable<Flag> SettingsFlags() =>
        RestoredMember.Flags().Where(static flag => flag.Name != MemberSettings.InitialCluster);

    /// <summary>Checks every page of every database.</summary>
    public void ReadDirectories(CancellationToken cancellationToken)
    {
        foreach (Place place in Places)
        {
            // A machine that has lost its disk may take over a copy of another's.
            bool isEmptyTarget = Own is not null && place == Places[0] && Places.Count > 1
                && !s_files.DirectoryExists(Path.Combine(place.Data, "member"));
            if (!isEmptyTarget)
                _directories.Add(SurvivorDirectory.Read(s_files, place.Data, place.Wal, Keys, cancellationToken));
        }
    }

    /// <returns>Null if it is known by its summary.</returns>
    public SurvivorDirectory? DirectoryOf(Survivor survivor) =>
        _directories.Find(directory => ReferenceEquals(directory.Survivor, survivor));

    private static bool IsSame(Survivor? read, Survivor summary) =>
        read is not null && SurvivorSummary.Write(read) == SurvivorSummary.Write(summary);

    private static Place ParsePlace(string word)
    {
        if (File.Exists(word))
        {
            throw new OfflineException(
                $"{word} is a file, not a data directory",
                "give settings with --config-file or --env-file; for a snapshot, use `etcdutl restore`");
        }
        int colon = FindColon(word);
        return !Directory.Exists(word) && colon > 0 && word[(colon + 1)..] is { Length: > 0 } wal && FindColon(wal) < 0
            ? new Place(Path.GetFullPath(word[..colon]), Path.GetFullPath(wal))
            : new Place(Path.GetFullPath(word), "");

        // That of a drive separates nothing.
        static int FindColon(string path) => path.IndexOf(':', Path.GetPathRoot(path.AsSpan()).Length);
    }
}
