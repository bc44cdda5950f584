using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Archive.Recovery;
using Etcd.Cli;
using Etcd.Encryption;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Archiving;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation.Files;
using Etcd.Hosting.Configuration;
using Etcd.Offline.Restore;
using Etcd.Protocol.Joining;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Etcd.Store.Membership;

namespace Etcd.Hosting.Setup;

/// <summary>The part of <c>etcd init</c> that <c>--from</c> adds (docs/adr/0062-the-worst-night.md). Everything that can be rejected
/// happens in a draft.</summary>
/// <param name="own">The member's settings, by flag. They get the archive and the key.</param>
internal sealed class ClusterRestore(BackupFlags from, MemberFolder folder, Dictionary<string, string> own, CommandRun run) : IDisposable
{
    private readonly MemberReplacement _replacement = new(RealFileSystem.Instance, folder.DataDirectory, walDirectory: "");
    private readonly List<string> _report = [];

    private string ArchiveUrl => SettingOf(SharedSettings.ArchiveUrl) ?? "";

    private string Key => SettingOf(SharedSettings.Key) ?? "";

    private bool ContinuesArchive => ArchiveUrl.TrimEnd('/') == from.Source.TrimEnd('/');

    /// <summary>Builds the data of <paramref name="self"/> as the only member.</summary>
    public async Task<(ClusterAuthority, ClusterSettings)> PrepareAsync(StoredMember self)
    {
        ChooseArchive();
        using Keyring keys = OpenKeys();
        var restore = new MemberRestore(RealFileSystem.Instance, _replacement.Draft, run.Interrupted) { Keys = keys };
        Backup backup = from.IsArchive ? await ReadArchiveAsync(restore, self) : await ReadSnapshotAsync(restore);
        RestoreSource data = backup.Data;
        restore.Removed = [.. data.Content.Removed, .. data.Content.Members.Select(static old => old.Id)];
        ulong clusterId = restore.Write([self], self.Name, data.Revision, data.V2, data.Content.Version).ClusterId;
        // Without a claim, a cluster writes only to an archive that is empty.
        if (!from.IsCopy)
            data.Claim.Write(RealFileSystem.Instance, _replacement.DraftMember);

        _report.Add($"{(from.IsCopy ? "Made a copy of" : "Restored")} {data.Moment}");
        _report.Add($"  cluster   {clusterId:x} in {folder.Root}, with {self.Name} as its only member");
        _report.AddRange(Describe(backup).Concat(ContentText.Of(data.Content, data.V2, data.Revision)));
        ClusterSettings shared = SettingsIn(backup.Setup, keys);
        if (data.V2.HasKeys)
            shared.Flags.TryAdd("enable-v2", "");
        return (backup.Cas.Authority, shared);
    }

    /// <summary>Puts the data in place.</summary>
    /// <returns>What was restored, for the operator.</returns>
    public string Complete()
    {
        FileOwner? owner = folder.IsPackaged ? FileOwner.Find("etcd") : null;
        IReadOnlyList<string> asides = _replacement.Complete(TimeProvider.System.GetUtcNow(), path => owner?.Take(path));
        return string.Join('\n', _report.Concat(asides.Select(static path => $"  old data  {path}")));
    }

    public void Dispose() => _replacement.Dispose();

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

    private async Task<Backup> ReadArchiveAsync(MemberRestore restore, StoredMember self)
    {
        using OpenArchive archive = await OpenArchive.OpenAsync(run, from.Source);
        archive.Keys = restore.Keys;
        var original = new LostCluster(archive, run.Interrupted);
        RecoveryPlan plan = await archive.PlanAsync(from.Moment);
        if (TimeProvider.System.GetUtcNow() - archive.Timelines[^1].Head.Mark.Time is { TotalHours: >= 1 or <= -1 } age)
        {
            archive.Progress.Warn($"by this machine's clock the archive ends {age.Duration().TotalHours:0} h in the "
                + $"{(age.Ticks > 0 ? "past" : "future")}. If that is wrong, set the clock, or clients will reject the member");
        }
        StoredSetup? stored = await FindSetupAsync(archive, plan.Timeline);
        ArchivedSetup? setup = stored is null ? null : SetupSource.Parse(stored.Payload.Span);
        var cas = RestoredCas.Choose(from, setup);

        ReplayedState state = await archive.ReplayAsync(plan, _replacement.Draft.Database);
        LaterClients? later = stored?.IsAfter(plan.Timeline.Name, state.Index) == true ? LaterClients.Apply(state.Auth, setup!) : null;
        var data = RestoreSource.FromReplay(archive, plan, state, restore, pinned: null, from.Bump);
        await CheckMembersAsync(data);
        if (!from.IsCopy)
            await original.CheckIsSilentAsync();
        if (ContinuesArchive && !from.IsForced)
            await original.ReserveAsync(new Reservation(self.Name, folder.PeerUrl, Environment.MachineName));
        return new Backup(data, cas, setup, later);
    }

    private async Task<StoredSetup?> FindSetupAsync(OpenArchive archive, Timeline restored)
    {
        try
        {
            StoredSetup? ofTimeline = await StoredSetup.FindAsync([restored], restored, archive.Keys, run.Interrupted);
            if (restored == archive.Timelines[^1])
                return ofTimeline;
            // An operator who names a timeline may be rejecting the later ones.
            if (from.Moment.Timeline is null
                && await StoredSetup.FindAsync(archive.Timelines, restored, archive.Keys, run.Interrupted) is { } newest
                && (ofTimeline is null || LineageOf(ofTimeline) == LineageOf(newest)))
            {
                return newest;
            }
            archive.Progress.Warn($"the CAs and clients are those at the end of timeline {restored.Name.Number}. "
                + "Repeat each removal of a client and each rotation, also for stolen keys, that a later timeline has seen");
            return ofTimeline;
        }
        catch (ArchiveException damage) when (damage.Error == ArchiveError.Damaged)
        {
            archive.Progress.Warn($"{damage.Message}; the archive counts as one without CAs and settings");
            return null;
        }
    }

    private static string LineageOf(StoredSetup stored) => SetupSource.Parse(stored.Payload.Span).CaLineage;

    private async Task<Backup> ReadSnapshotAsync(MemberRestore restore)
    {
        var data = RestoreSource.FromSnapshot(run, from.Source, restore, from.Bump);
        await CheckMembersAsync(data);
        return new Backup(data, RestoredCas.Choose(from, setup: null), Setup: null, Later: null);
    }

    private Task CheckMembersAsync(RestoreSource data) =>
        from.IsCopy || from.IsForced ? Task.CompletedTask : LostCluster.CheckNoneRespondsAsync(data.Content.Members, run.Interrupted);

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

        static bool IsShared(string name) =>
            SharedSettings.Flags.Contains(name) || name.StartsWith(SharedSettings.ManualPrefix, StringComparison.Ordinal);

        bool Applies(string flag) => flag switch
        {
            SharedSettings.ArchiveUrl or SharedSettings.Key => false,
            SharedSettings.RecoveryKey => !keys.IsEmpty && setup.Authority.Length > 0,
            "client-crl-file" or "peer-crl-file" => !from.MakesCas,
            _ => ArchiveUrl.Length > 0 || !flag.StartsWith("archive-", StringComparison.Ordinal),
        };
    }

    private IEnumerable<string> Describe(Backup backup)
    {
        yield return $"  CAs       {backup.Cas.Origin}";
        if (backup.Setup is null)
            yield return "  clients   as in the backup; repeat each later `etcdctl client add` and `etcdctl client remove`";
        if (backup.Later is { Removed: [_, ..] removed })
            yield return $"  clients   removed after that moment, and still removed: {string.Join(", ", removed)}";
        if (backup.Later is { Added: [_, ..] added })
            yield return $"  clients   added after that moment; repeat `etcdctl client add` for: {string.Join(", ", added)}";
        if (KeySources.OfProcess.WithoutRecoveryKeys(Key) != Key)
            yield return "  key       when `etcdctl encryption status` says done, take the recovery key out of the settings, then offline";
        string[] known = [.. backup.Data.Content.Members.SelectMany(static old => old.ClientUrls)];
        if (!from.IsCopy && known.Length > 0 && !known.Contains(folder.ClientUrl, StringComparer.OrdinalIgnoreCase))
            yield return $"  address   {folder.ClientUrl}, where the old members had {string.Join(", ", known)}";
        yield return "  settings  " + (backup.Setup is not null ? "those that the old members shared"
            : $"the backup has none: add those of the old cluster, such as quota and compaction, to {folder.Settings.Path}");
        yield return "  archive   " + (ArchiveUrl.Length == 0 ? "none: this cluster is not backed up"
            : ContinuesArchive ? $"{ArchiveUrl}; a new timeline begins 30 s after the start"
            : ArchiveUrl);
    }

    /// <param name="Setup">Null if the backup has none.</param>
    /// <param name="Later">Null if nothing later than the restored moment is known.</param>
    private sealed record Backup(RestoreSource Data, RestoredCas Cas, ArchivedSetup? Setup, LaterClients? Later);
}
