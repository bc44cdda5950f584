using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Renewing;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Pki.Errors;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Peers;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary>The start of a member that <c>etcd init</c> or <c>etcd join</c> has set up: it never begins an empty cluster a second time, and
/// after losing its log it comes back as a new learner (docs/members.md#a-member-loses-its-data).</summary>
/// <remarks><code>
/// log lost → ask for a token → record it → the others replace the id → set the data aside → record the new id → start
/// </code>Each step can be repeated after a crash. Nothing is moved before a quorum has accepted.</remarks>
public sealed class ManagedStart(
    IFileSystem files, MemberOptions options, string caDirectory, TimeSpan lifetime, MemberCertificates certificates, TimeProvider clock,
    Logger log) : IManagedStart
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_reminder = TimeSpan.FromSeconds(30);

    private readonly string _recordFile = MemberRecord.PathBeside(certificates.Peer.CertificateFile);
    private readonly ManagedFiles _files = new(files);
    private readonly LostData _data = new(files, options, clock);

    /// <summary>Where the connections of a rejoin come from.</summary>
    public PeerSource Source { get; init; } = new();

    private string ReplaceByHand => Replacement.ByCommand(options);

    /// <inheritdoc/>
    /// <exception cref="PkiException">A certificate or the record cannot be written.</exception>
    public async Task<MemberOptions> PrepareAsync(LostLogException? loss, CancellationToken cancellationToken)
    {
        MemberRecord? record = ReadRecord();
        if (record is null or { Stage: MemberStage.Founding })
            return loss is null ? options with { IsManaged = record is not null } : throw loss;
        if (record.Stage == MemberStage.Preparing)
            throw new BootException("the set-up of this member did not finish", "repeat the `etcd init` or `etcd join` command");
        if (loss is not null)
            record = await RejoinAsync(record, loss.Message, cancellationToken);
        else if (record.Stage == MemberStage.Rejoining)
            record = (options.RepairsItself ? await UseTokenAsync(record, cancellationToken) : null) ?? record.WithoutToken();
        if (record.Stage == MemberStage.Joining && !Member.HasBegun(files, options))
            Certify(record.Id);
        IEnumerable<string> others = record.Peers.Except(options.PeerUrls).Select((url, i) => $"{options.Name}-peer{i}={url}");
        return options with
        {
            IsManaged = true,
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
                : $" (its database has all but the last writes: etcdutl restore {options.DatabasePath} --skip-hash-check)";
            throw new BootException(
                $"{loss}; it is the only member, and does not start without its data",
                $"put the data back, or restore it from a backup with `etcdutl restore`{database}; to begin an empty cluster, move "
                    + $"{Path.GetDirectoryName(Path.GetFullPath(caDirectory))} and the data directory away and run `etcd init`");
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
        (string? said, long saidAt) = (null, 0);
        while (true)
        {
            byte[][] pins = [.. Certify(record.Id).Trusted.Select(static set => set.Peer.Pin)];
            var client = new JoinClient([.. Inviter.AddressesOf(record.Peers)], pins, JoinChannel.IdentityOf(certificates.Peer), clock)
            {
                Source = Source,
            };
            try
            {
                return await client.AskAsync(request, cancellationToken);
            }
            catch (JoinException delay) when (delay.IsTemporary)
            {
                if (said != delay.Message || clock.GetElapsedTime(saidAt) > s_reminder)
                {
                    log.Warn(
                        "this member waits to rejoin; it does not vote or serve meanwhile", LogField.Error(delay), ("cure", delay.Cure));
                    (said, saidAt) = (delay.Message, clock.GetTimestamp());
                }
            }
            await Task.Delay(s_pause, clock, cancellationToken);
        }
    }

    /// <summary>The member may have been off, or waiting, for longer than its certificates are valid.</summary>
    private ClusterAuthority Certify(ulong memberId)
    {
        ClusterAuthority authority = AuthorityFolder.Read(caDirectory, _files);
        certificates.Ensure(new CertificateIssuer(authority, lifetime, clock), memberId);
        return authority;
    }
}
