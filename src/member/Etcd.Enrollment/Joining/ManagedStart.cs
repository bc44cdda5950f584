using Etcd.Certificates.Errors;
using Etcd.Enrollment.Authority;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>The start of a member that <c>etcd init</c> or <c>etcd join</c> has set up: it never begins an empty cluster a second time, and
/// after losing its log it comes back as a new learner (docs/operate/members.md#a-member-loses-its-data).</summary>
/// <remarks><code>
/// log lost → ask for a token → record it → the others replace the id → set the data aside → record the new id → start
/// </code>Each step can be repeated after a crash. Nothing is moved before a quorum has accepted.</remarks>
internal sealed class ManagedStart(
    IFileSystem files, MemberOptions options, MemberPki pki, IRejoinCalls calls, RejoinCheck identity, TimeProvider clock, Logger log)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly string _recordFile = MemberRecord.PathBeside(pki.Certificates.Peer.CertificateFile);
    private readonly ManagedFiles _files = new(files) { Protection = pki.Certificates.Files.Protection };
    private readonly LostData _data = new(files, options, clock);

    private string ReplaceByHand => options.Advice.ReplaceByName(options);

    /// <summary>Gives the settings for the member's id. The first row that fits decides (docs/internals/start.md).</summary>
    /// <param name="loss">Why the last run has found the log lost; null if it has not.</param>
    /// <exception cref="BootException">The member cannot start, or cannot rejoin.</exception>
    /// <exception cref="PkiException">A certificate or the record cannot be written.</exception>
    public async Task<MemberOptions> PrepareAsync(Exception? loss, CancellationToken cancellationToken) => (ReadRecord(), loss) switch
    {
        (null or { Stage: MemberStage.Founding }, not null) => throw loss,
        (null, _) => options,
        ({ Stage: MemberStage.Founding }, _) => options with { Advice = new ManagedAdvice() },
        ({ Stage: MemberStage.Preparing }, _) =>
            throw new BootException("the set-up of this member did not finish", "repeat the `etcd init` or `etcd join` command"),
        ({ } record, not null) => StartAs(await RejoinAsync(record, loss.Message, cancellationToken)),
        ({ Stage: MemberStage.Rejoining } record, _) =>
            StartAs((options.RepairsItself ? await UseTokenAsync(record, cancellationToken) : null) ?? record.WithoutToken()),
        ({ } record, _) => StartAs(record),
    };

    private MemberOptions StartAs(MemberRecord record)
    {
        if (record.Stage == MemberStage.Joining && !Preflight.HasBegun(files, options))
            Certify(record.Id);
        IEnumerable<string> others = record.Peers.Except(options.PeerUrls).Select((url, i) => $"{options.Name}-peer{i}={url}");
        return options with
        {
            Advice = new ManagedAdvice(),
            HasServed = record.Stage == MemberStage.Running,
            // These matter only if there is no log. The ones in the settings are as old as the member.
            InitialCluster = string.Join(',', others.Concat(options.PeerUrls.Select(url => $"{options.Name}={url}"))),
            JoinExisting = true,
            AssignedId = record.Id,
        };
    }

    private MemberRecord? ReadRecord()
    {
        try
        {
            return MemberRecord.Read(_recordFile, _files);
        }
        catch (PkiException damage)
        {
            log.Warn("cannot read this member's record; it is written anew when the member serves", LogField.Error(damage));
            return new MemberRecord(MemberStage.Running, 0, []);
        }
    }

    private async Task<MemberRecord> RejoinAsync(MemberRecord record, string loss, CancellationToken cancellationToken)
    {
        CheckMayRejoin(record, loss);
        log.Warn(
            "this member has lost its log; it asks the other members to replace it with a learner",
            ("error", loss), LogField.Hex("local-member-id", record.Id), ("peers", record.Peers));
        JoinResponse invited = await AskAsync(record, token: "", cancellationToken);
        record = record with { Stage = MemberStage.Rejoining, Secret = invited.Token };
        record.Write(_recordFile, _files);
        return await UseTokenAsync(record, cancellationToken)
            ?? throw new BootException($"{loss}, and the other members did not replace it in time", "start it again");
    }

    private void CheckMayRejoin(MemberRecord record, string loss)
    {
        if (record.Id == 0)
            throw new BootException(loss, $"put its data back; or {ReplaceByHand}; a lone member is restored from a backup");
        if (record.Peers.Count == 0)
        {
            string database = !files.FileExists(options.DatabasePath) ? ""
                : ShellLine.Of($" (its database has all but the last writes: "
                    + $"etcdutl restore {options.DatabasePath:path} --skip-hash-check)");
            throw new BootException(
                $"{loss}; it is the only member, and does not start without its data",
                $"put the data back, or restore it from a backup with `etcdutl restore`{database}; to begin an empty cluster, move "
                    + $"{Path.GetDirectoryName(pki.CaDirectory)} and the data directory away and run `etcd init`");
        }
        if (!options.RepairsItself)
            throw new BootException($"{loss}, and --auto-repair is off", $"put its data back; or {ReplaceByHand}");
        if (_data.HasRecurred)
            throw new BootException($"{loss}, as it has many times today", $"replace the disk; then {ReplaceByHand}");
    }

    /// <returns>Null if the token is no longer good.</returns>
    private async Task<MemberRecord?> UseTokenAsync(MemberRecord record, CancellationToken cancellationToken)
    {
        JoinResponse welcome;
        try
        {
            welcome = await AskAsync(record, record.Secret, cancellationToken);
        }
        catch (JoinException stale) when (stale.Outcome is Outcome.Expired or Outcome.Used)
        {
            record.WithoutToken().Write(_recordFile, _files);
            return null;
        }
        string[] aside = _data.SetAside();
        var joining =
            new MemberRecord(MemberStage.Joining, welcome.MemberId, [.. welcome.Members.SelectMany(static other => other.PeerURLs)]);
        joining.Write(_recordFile, _files);
        log.Warn(
            "this member rejoins as a learner under a new id",
            LogField.Hex("former-member-id", record.Id), LogField.Hex("local-member-id", joining.Id), ("old-data-kept-in", aside));
        foreach (string warning in welcome.Warnings)
            log.Warn(warning);
        return joining;
    }

    /// <summary>Waits for as long as it takes.</summary>
    /// <exception cref="JoinException">The request was rejected.</exception>
    private async Task<JoinResponse> AskAsync(MemberRecord record, string token, CancellationToken cancellationToken)
    {
        var request = new JoinRequest { Token = token, Name = options.Name, PeerUrls = { options.PeerUrls } };
        var reminder = new Reminder(clock);
        while (true)
        {
            try
            {
                ClusterAuthority authority = Certify(record.Id);
                // A token shows that the cluster has already found the former member down.
                if (token.Length == 0
                    && await identity.RunAsync(record.Id, url => calls.IdentifyAsync(url, authority, cancellationToken)) is { } copy)
                {
                    throw new JoinException(copy.Message, copy.Fix, Outcome.Wait);
                }
                return await calls.AskAsync(record.Peers, authority, request, cancellationToken);
            }
            catch (JoinException delay) when (delay.IsTemporary)
            {
                if (reminder.IsDue(delay.Message))
                {
                    log.Warn(
                        "this member waits to rejoin; it does not vote or serve meanwhile", LogField.Error(delay), ("cure", delay.Fix));
                }
            }
            await Task.Delay(s_pause, clock, cancellationToken);
        }
    }

    /// <summary>The member may have been off, or waiting, for longer than its certificates are valid.</summary>
    private ClusterAuthority Certify(ulong memberId)
    {
        ClusterAuthority authority = AuthorityFolder.Read(pki.CaDirectory, _files);
        pki.Certificates.Ensure(new CertificateIssuer(authority, pki.Lifetime, clock), memberId);
        return authority;
    }
}
