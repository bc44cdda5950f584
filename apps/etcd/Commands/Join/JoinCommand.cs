using System.Runtime.InteropServices;
using Etcd.App.Commands.Secret;
using Etcd.App.Commands.Setup;
using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Encryption;
using Etcd.Enrollment.Authority;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Restoring;
using Etcd.Server.Boot;
using Google.Protobuf;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.App.Commands.Join;

/// <summary><c>etcd join</c> (docs/adr/0054-init-and-join.md).</summary>
internal sealed class JoinCommand(MemberPlan plan, CommandRun run)
{
    /// <summary>One attempt can take all the time that an outage may last, if the members are slow.</summary>
    private const int MinAttempts = 3;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_longestWait = TimeSpan.FromMinutes(1);

    /// <summary>Long enough for an election, or for a member's restart.</summary>
    private static readonly TimeSpan s_longestOutage = TimeSpan.FromSeconds(10);

    private readonly MemberSetup _setup = new(plan, run);
    private readonly TimeProvider _clock = TimeProvider.System;

    private MemberFolder Folder => _setup.Folder;

    public static Command<CommandRun> Create()
    {
        var plan = new MemberPlan();
        return new Command<CommandRun>
        {
            Use = "join --name NAME --address ADDRESS [flags] [--token-file FILE]",
            Short = """
                Adds this machine to a managed cluster. It asks for the token of `etcdctl member invite NAME`, or reads it from
                standard input. A token as an argument works too, but every user of the machine can see it. The member starts as a
                learner, and is promoted when it has caught up. Without --dir it prepares the packaged service, in /etc/etcd.
                With --if-needed, a machine that is already a member needs no token.
                """,
            Run = run =>
            {
                string? token = JoinToken.Read(run);
                PlanFlags.Check(plan, run);
                return new JoinCommand(plan, run).RunAsync(token);
            },
        }.With([.. PlanFlags.OfJoin(plan), JoinToken.FileFlag()]);
    }

    private async Task RunAsync(string? token)
    {
        Invitation? invitation = token is null ? null : Invitation.Parse(token);
        if (invitation is not null)
            MemberPlan.CheckInvited(plan.Name, invitation);
        if (!_setup.IsLocal)
            throw new JoinException($"{Folder.Address} is not an address of this machine", "give --address one that `ip address` lists");
        _setup.WarnOfHostName();
        using FileStream held = _setup.Lock();
        MemberRecord? record = _setup.ReadRecord();
        // A machine without data uses a new token to take the place of its former member.
        if (run.Flags.IsOn(PlanFlags.IfNeeded) && record is { Stage: not MemberStage.Preparing }
            && (invitation is null || invitation.CanAdd(record.Id) || Folder.HasLog))
        {
            await _setup.ConfirmUnchangedAsync(record, invitation);
            return;
        }
        if (token is null || invitation is null)
            throw new JoinException(
                "this machine is not a member yet, so it needs a token", ShellLine.Of($"get one: etcdctl member invite {plan.Name}"));
        await JoinAsync(token, invitation, record);
    }

    private async Task JoinAsync(string token, Invitation invitation, MemberRecord? record)
    {
        // A machine whose data is gone may join its own cluster again over its old settings.
        if (record is null or { Stage: MemberStage.Preparing } || !Folder.HasCaOf(invitation) || !Folder.Settings.Has("name", plan.Name))
            _setup.CheckNoSettings(record, "etcd join");
        if (invitation.NeedsMlDsa)
            MemberPlan.CheckMlDsa(plan.Name, Folder.MlDsaProblem);
        _setup.CheckNoData();
        _setup.Tpm?.BindKey();
        JoinResponse? welcome = null;
        if (record is { Stage: MemberStage.Joining } && invitation.CanAdd(record.Id))
            Repeat();
        else
            welcome = await EnterAsync(token, invitation, record, run.Interrupted);
        string[] standbys = Folder.Settings.Values.GetValueOrDefault("standby-learners", "").Split(',', StringSplitOptions.TrimEntries);
        string future = standbys.Contains(plan.Name)
            ? "It stays a learner, because --standby-learners names it."
            : "It becomes a voter when it has started and caught up.";
        run.Terminal.Out.WriteLine($"Added {plan.Name} to the cluster as a learner. {future}");
        // A member that seals has opened the cluster's key already.
        BootException? wrongKey = welcome is { WrappedKey.IsEmpty: false } && !Folder.SealsKeys ? FindWrongKey(welcome.WrappedKey) : null;
        await _setup.ReportChangeAsync(welcome?.MemberId ?? record!.Id, wrongKey);
    }

    /// <summary>The operator may have exported what was missing.</summary>
    private void Repeat()
    {
        if (!Folder.Settings.Has("initial-advertise-peer-urls", Folder.PeerUrl))
            throw new JoinException(
                "the token has been used, with another address", ShellLine.Of($"get a new one: etcdctl member invite {plan.Name}"));
        _setup.ChangeSettings(merge => merge.Apply(plan.Settings, new ClusterSettings()));
    }

    /// <summary>A key that works may still be another than the cluster's.</summary>
    private BootException? FindWrongKey(ByteString wrapped)
    {
        try
        {
            OpenClusterKey(wrapped);
            return null;
        }
        catch (KeyException failure)
        {
            // The check of the start reports a key that does not work.
            return failure.Error is KeyError.Wrong or KeyError.Missing ? new BootException(failure.Message, failure.Fix) : null;
        }
    }

    private void WriteCertificates(JoinResponse welcome)
    {
        IEnumerable<string> endpoints =
            welcome.Members.Where(static other => !other.IsLearner).SelectMany(static other => other.ClientURLs);
        try
        {
            // Keys that were sealed under a wrong key would be lost when the operator corrects it.
            if (Folder.SealsKeys && !welcome.WrappedKey.IsEmpty)
                OpenClusterKey(welcome.WrappedKey);
            Folder.WriteCertificates(ClusterAuthority.Parse(welcome.Authority), welcome.MemberId, endpoints);
        }
        catch (KeyException failure)
        {
            bool needsTpm = Folder.Settings.Has(SharedSettings.Key, TpmSecrets.KeySource);
            string cause = needsTpm && _setup.Tpm is null ? "the cluster keeps its key in TPMs, and --tpm is missing" : failure.Message;
            string fix = needsTpm ? "give it the cluster's key: --tpm --encryption-key file:PATH" : failure.Fix;
            throw new JoinException($"cannot seal the new member's keys: {cause}", $"{fix}; then repeat this command with the same token");
        }
    }

    private void OpenClusterKey(ByteString wrapped)
    {
        IReadOnlyDictionary<string, string> settings = Folder.Settings.Values;
        using Keyring keys = KeyFlag.Open(run.Terminal, settings.GetValueOrDefault(SharedSettings.Key, ""), memberVariables: settings);
        keys.Open(wrapped.Span, "the cluster's data", run.Interrupted);
    }

    /// <summary>Has the cluster add the learner, and writes its files. A rejection leaves the folder as it was, and any failure leaves
    /// no learner. The record keeps the attempt, by which the cluster recognizes this machine when the command is repeated.</summary>
    private async Task<JoinResponse> EnterAsync(string token, Invitation invitation, MemberRecord? record, CancellationToken cancellation)
    {
        MemberRecord before = record is { Stage: MemberStage.Rejoining } ? record.WithoutToken() : record ?? MemberSetup.Preparing;
        string attempt = before.Secret.Length > 0 ? before.Secret : Convert.ToHexStringLower(SecureRandom.GetBytes(16));
        _setup.Begin(before with { Secret = attempt });
        var request = new JoinRequest
        {
            Token = token,
            Name = plan.Name,
            PeerUrls = { Folder.PeerUrl },
            Attempt = ByteString.CopyFromUtf8(attempt),
            // Members of sharp.7 need these two.
            TakesFiles = true,
            CanSeal = true,
            AuthorityVersion = ClusterAuthority.Version,
            MlDsaProblem = Folder.MlDsaProblem,
        };
        var client = new JoinClient(invitation.Addresses, [invitation.Pin], identity: null, _clock);
        // A signal that killed the process here would leave the learner in the cluster.
        using var signals = new Interruption { Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP], IsHandled = true };
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, signals.Token);
        JoinResponse? welcome = null;
        bool isFinished = false, isRejected = false;
        try
        {
            welcome = await AskAsync(client, request, ended.Token);
            (MemberSetup.Preparing with { Secret = attempt }).Write(Folder.RecordFile, ManagedFiles.Real);
            WriteJoiner(welcome);
            isFinished = true;
            return welcome;
        }
        catch (JoinException rejection) when (welcome is null && !rejection.IsTemporary)
        {
            isRejected = true;
            throw;
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            throw new JoinException(Interruption.Message, "repeat this command with the same token");
        }
        finally
        {
            bool hadLearner = !isFinished && await TryCancelAsync(client, request, welcome);
            if (hadLearner)
            {
                run.Note("The join has failed, so its learner was removed. You can repeat the command on this machine with the same token, "
                    + $"unless that is withdrawn. It expires at {invitation.Expires:u}.");
            }
            else if (isRejected && record is null)
            {
                File.Delete(Folder.RecordFile);
                if (!Directory.EnumerateFileSystemEntries(Folder.SslFolder).Any())
                    Directory.Delete(Folder.SslFolder);
            }
        }
    }

    /// <summary>Asks the cluster to remove the learner of this attempt. It may have one without a welcome too: the response may have been
    /// lost, or the member may have failed after it had added the learner.</summary>
    private async Task<bool> TryCancelAsync(JoinClient client, JoinRequest failed, JoinResponse? welcome)
    {
        var request = new JoinRequest { Token = failed.Token, Name = failed.Name, Attempt = failed.Attempt, Cancels = true };
        // This runs after an interruption too.
        using var limit = new CancellationTokenSource(s_longestOutage, _clock);
        try
        {
            await client.AskAsync(request, limit.Token);
            return true;
        }
        catch (Exception failure) when (failure is JoinException or OperationCanceledException)
        {
            if (welcome is not null)
            {
                run.Note($"warning: the join has failed, and its learner could not be removed ({failure.Message}). Repeat the command "
                    + $"with the same token, or run: etcdctl member remove {welcome.MemberId:x}");
            }
            return false;
        }
    }

    private void WriteJoiner(JoinResponse welcome)
    {
        IEnumerable<string> members = welcome.Members
            .SelectMany(static other => other.PeerURLs.Select(url => $"{(other.Name.Length > 0 ? other.Name : $"{other.ID:x}")}={url}"));
        Dictionary<string, string> own = Folder.OwnSettings();
        own["initial-cluster"] = string.Join(',', members.Append($"{plan.Name}={Folder.PeerUrl}"));
        own["initial-cluster-state"] = "existing";
        var shared = new ClusterSettings { Flags = welcome.Settings, Files = welcome.Files, Variables = welcome.Variables };
        _setup.ChangeSettings(merge => merge.Apply(own, shared));
        WriteCertificates(welcome);
        string[] peers = [.. welcome.Members.SelectMany(static other => other.PeerURLs)];
        _setup.Finish(new MemberRecord(MemberStage.Joining, welcome.MemberId, peers));
        foreach (string warning in welcome.Warnings)
            run.Note($"warning: {warning}");
    }

    private async Task<JoinResponse> AskAsync(JoinClient client, JoinRequest request, CancellationToken cancellationToken)
    {
        long started = _clock.GetTimestamp();
        string? said = null;
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await client.AskAsync(request, cancellationToken);
            }
            catch (JoinException delay) when (delay.IsTemporary)
            {
                TimeSpan patience = delay.Outcome == Outcome.Wait ? s_longestWait : s_longestOutage;
                if (attempt >= MinAttempts && _clock.GetElapsedTime(started) > patience)
                    throw new JoinException(delay.Message, $"{delay.Fix}; then repeat this command", delay.Outcome);
                if (said != delay.Message)
                    run.Note($"waiting: {said = delay.Message}");
            }
            await Task.Delay(s_pause, _clock, cancellationToken);
        }
    }
}
