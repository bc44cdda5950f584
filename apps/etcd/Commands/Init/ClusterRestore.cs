using Etcd.App.Commands.Setup;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Certificates.Keys;
using Etcd.Cli;
using Etcd.Cli.Text;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Platform;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Joining;
using Etcd.Restoring;
using Etcd.Restoring.Job;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.App.Commands.Init;

/// <summary>The part of <c>etcd init</c> that <c>--from</c> adds (docs/adr/0062-the-worst-night.md). Everything that can be rejected
/// happens in a draft.</summary>
/// <param name="own">The member's settings, by flag. They get the archive and the key.</param>
internal sealed class ClusterRestore(BackupFlags from, MemberFolder folder, Dictionary<string, string> own, CommandRun run)
    : IAsyncDisposable
{
    private readonly ProgressLine _progress = new(run.Terminal, TimeProvider.System);
    private readonly List<string> _report = [];
    private Keyring? _keys;
    private IObjectStore? _store;
    private RestoreJob? _job;
    private RestoredCas? _cas;
    private ArchiveReservation? _reservation;

    /// <summary>Null until <see cref="PrepareAsync"/> has built the data.</summary>
    public RestoreReport? Result { get; private set; }

    /// <inheritdoc cref="CaChoice.NewType"/>
    public KeySpec? NewType { get; init; }

    private string ArchiveUrl => SettingOf(SharedSettings.ArchiveUrl) ?? "";

    private string Key => SettingOf(SharedSettings.Key) ?? "";

    private bool ContinuesArchive => ArchiveUrl.TrimEnd('/') == from.Source.TrimEnd('/');

    /// <summary>Opens the backup, its key and its CAs, and writes nothing.</summary>
    /// <param name="self">The only member of the new cluster.</param>
    public async Task OpenAsync(StoredMember self)
    {
        ChooseArchive();
        _keys = OpenKeys();
        _store = RestoreFlags.OpenStore(run, from.Source, ArchiveUrl);
        var cas = new CaChoice(TimeProvider.System)
        {
            ArchiveUrl = from.IsArchive ? from.Source : null,
            MakesNew = from.MakesCas,
            NewType = NewType,
            CopyFolder = from.CaFolder,
            Files = SetupKeys.FilesFor(_keys, seals: false),
        };
        RestoreSource source = RestoreFlags.ReadSource(run, from.Source, from.Moment, _store);
        var request = new RestoreJobRequest(source, folder.DataDirectory, NewMembers.Alone(self))
        {
            WalDirectory = folder.WalDirectory,
            Bump = from.Bump,
            IsCopy = from.IsCopy,
            Fencing = from.Fencing,
            DiscardsLaterWrites = from.DiscardsLaterWrites,
            CheckSetup = setup => _cas = cas.Choose(setup),
            CheckOldMembersAsync = from.IsCopy ? null : CheckIsLostAsync,
        };
        _job = new ShownProgress(_progress).NewJob(request, _keys);
        await _job.OpenAsync(run.Interrupted);
    }

    /// <summary>Builds the member's data in a draft, and reserves the archive.</summary>
    public async Task<(ClusterAuthority, ClusterSettings)> PrepareAsync(string name)
    {
        RestoreReport report = Result = await _job!.PrepareAsync(run.Interrupted);
        _progress.Hide();
        if (from.IsArchive && report.Data.Timelines is [.., var newest])
        {
            WarnOfClock(newest);
            if (ContinuesArchive && !from.IsForced)
            {
                _reservation = new ArchiveReservation(newest, _progress.Warn);
                await _reservation.TakeAsync(new Reservation(name, folder.PeerUrl, Environment.MachineName), run.Interrupted);
            }
        }
        _report.Add($"{(from.IsCopy ? "Made a copy of" : "Restored")} {report.Data.DescribeMoment(new LocalTime(run.Terminal).Zone)}");
        _report.Add($"  cluster   {report.ClusterId:x} in {folder.Root}, with {name} as its only member");
        _report.AddRange(Describe(report).Concat(ContentText.Of(report.Data)));
        ClusterSettings shared = SettingsIn(report.Setup, _keys!);
        if (_cas!.WereSealed)
            shared.Flags[SharedSettings.SealKeys] = "true";
        if (report.Data.V2.HasKeys)
            shared.Flags.TryAdd("enable-v2", "");
        if (from.IsCopy)
        {
            string original = shared.Flags.TryGetValue(SharedSettings.ClusterName, out string? named) ? named : "a backup";
            shared.Flags[SharedSettings.ClusterName] = $"copy of {original}";
        }
        return (_cas.Authority, shared);
    }

    /// <summary>Fences the old cluster, and puts the data in place.</summary>
    /// <returns>What was restored, for the operator.</returns>
    public async Task<string> CompleteAsync()
    {
        if (await _job!.FenceAsync(run.Interrupted) is [_, ..] fenced)
        {
            _report.Add($"  fence     set for timeline {string.Join(", ", fenced)}: each earlier cluster of this archive stops taking "
                + "writes when it reads the fence");
        }
        IReadOnlyList<string> asides = _job.Complete(folder.IsPackaged ? FileOwner.Find("etcd") : null);
        foreach (string undone in _job.Undone)
            run.End(CommandOutcome.Incomplete(undone));
        return string.Join('\n', _report.Concat(asides.Select(static path => $"  old data  {path}")).Select(TerminalText.Printable));
    }

    /// <summary>Leaves the reservation in the archive, because the member can start.</summary>
    public void KeepReservation() => _reservation = null;

    public async ValueTask DisposeAsync()
    {
        if (_reservation is not null)
            await _reservation.ReleaseAsync();
        _progress.Dispose();
        _job?.Dispose();
        _store?.Dispose();
        _keys?.Dispose();
    }

    private string? SettingOf(string flag) => own.GetValueOrDefault(flag) ?? folder.Settings.Values.GetValueOrDefault(flag);

    private void ChooseArchive()
    {
        if (from.IsCopy && ContinuesArchive)
        {
            throw new BootException(
                "a copy must not write to the archive that it comes from", "give --archive-url another URL, or an empty one for none");
        }
        if (from is { IsArchive: true, IsCopy: false } && SettingOf(SharedSettings.ArchiveUrl) is null)
            own[SharedSettings.ArchiveUrl] = from.Source;
    }

    private Keyring OpenKeys()
    {
        if (SettingOf(SharedSettings.Key) is null && run.Terminal.Environment.TryGetValue(KeyFlag.Variable, out string? ofShell))
            own[SharedSettings.Key] = KeySources.WithAbsolutePaths(ofShell);
        if (Key.Length > 0 && KeySources.OfProcess.WithoutRecoveryKeys(Key).Length == 0)
        {
            throw new BootException(
                "the recovery key only opens the backup, and the member needs a key for daily use",
                $"make one with `openssl rand -hex 32`, and put it first: --encryption-key file:NEW.key,{Key}");
        }
        LocalMember.UseVariables(folder.Settings.Values, run.Terminal);
        return KeyFlag.Open(run.Terminal, Key, memberVariables: folder.Settings.Values);
    }

    private Task CheckIsLostAsync(IReadOnlyList<StoredMember> old, CancellationToken cancellationToken)
    {
        _progress.Show(static () => "checking that the old cluster is down");
        return from.IsForced ? Task.CompletedTask : LostCluster.CheckNoneRespondsAsync(old, cancellationToken);
    }

    private void WarnOfClock(Timeline newest)
    {
        if (TimeProvider.System.GetUtcNow() - newest.Head.Mark.Time is { TotalHours: >= 1 or <= -1 } age)
        {
            _progress.Warn($"by this machine's clock the archive ends {age.Duration().TotalHours:0} h in the "
                + $"{(age.Ticks > 0 ? "past" : "future")}. If that is wrong, set the clock, or clients will reject the member");
        }
    }

    /// <summary>Only the shared flags count: anybody who may write to a plain archive can put others there.</summary>
    private ClusterSettings SettingsIn(ArchivedSetup? setup, Keyring keys)
    {
        // Nothing says how that cluster compacted, and a guess would delete history.
        if (setup is null)
            return new ClusterSettings { Flags = { ["auto-compaction-retention"] = SettingOf("auto-compaction-retention") ?? "0" } };
        return new ClusterSettings
        {
            Flags = setup.Settings.Where(each => IsShared(each.Key) && Applies(each.Key)).ToDictionary(),
            Files = setup.Files.Where(each => Applies(each.Key)).ToDictionary(),
        };

        static bool IsShared(string name) => SharedSettings.Flags.Contains(name) || name == SharedMetricsUrls.Key
            || name.StartsWith(SharedSettings.ManualPrefix, StringComparison.Ordinal);

        bool Applies(string flag) => flag switch
        {
            SharedSettings.ArchiveUrl or SharedSettings.Key => false,
            SharedSettings.RecoveryKey => !keys.IsEmpty && setup.Authority.Length > 0,
            SharedSettings.SealKeys => !keys.IsEmpty,
            SharedMetricsUrls.Key => !from.IsCopy, // A copy must not be scraped in the place of its original.
            "client-crl-file" or "peer-crl-file" => !from.MakesCas,
            _ => ArchiveUrl.Length > 0 || !flag.StartsWith("archive-", StringComparison.Ordinal),
        };
    }

    private IEnumerable<string> Describe(RestoreReport backup)
    {
        yield return $"  CAs       {_cas!.Origin}";
        if (backup.Setup is null)
            yield return ContentText.UnknownClients;
        if (KeySources.OfProcess.WithoutRecoveryKeys(Key) != Key)
            yield return "  key       when `etcdctl encryption status` says done, take the recovery key out of the settings, then offline";
        string[] known = [.. backup.Data.Content.Members.SelectMany(static old => old.ClientUrls)];
        if (!from.IsCopy && known.Length > 0 && !known.Contains(folder.ClientUrl, StringComparer.OrdinalIgnoreCase))
            yield return $"  address   {folder.ClientUrl}, where the old members had {string.Join(", ", known)}";
        if (!from.IsCopy && SettingOf("other-names") is null)
        {
            yield return "  names     the backup has no --other-names: if clients call a load balancer or another name, "
                + $"add that setting to {folder.Settings.Path}";
        }
        yield return "  settings  " + (backup.Setup is not null ? "those that the old members shared"
            : $"the backup has none: add those of the old cluster, such as quota and compaction, to {folder.Settings.Path}");
        yield return "  archive   " + (ArchiveUrl.Length == 0 ? "none: this cluster is not backed up"
            : ContinuesArchive ? $"{ArchiveUrl}; a new timeline begins 30 s after the start"
            : ArchiveUrl);
    }
}
