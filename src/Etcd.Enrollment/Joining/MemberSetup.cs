using System.Net;
using System.Net.Sockets;
using Etcd.Cryptography;
using Etcd.Enrollment.Authority;
using Etcd.Pki.Cluster;
using Etcd.Pki.Errors;
using Etcd.Pki.Files;
using Etcd.Pki.Managed;
using Etcd.Protocol.Joining;
using Etcd.Server.Peers;
using Etcd.Store.Membership;
using Google.Protobuf;
using static Etcd.Pki.Text.ShellWord;
using Outcome = Etcd.Protocol.Joining.JoinResponse.Types.Outcome;

namespace Etcd.Enrollment.Joining;

/// <summary><c>etcd init</c> and <c>etcd join</c>. Either can be killed at any point and repeated.</summary>
/// <remarks>The record is written first, as "preparing", and last. A member does not start in between.</remarks>
/// <param name="output">Gets the result.</param>
/// <param name="notes">Gets warnings, and what the command is waiting for.</param>
public sealed class MemberSetup(MemberPlan plan, TextWriter output, TextWriter notes, TimeProvider clock)
{
    /// <summary>The four members that make a cluster of five can join before any of them is promoted.</summary>
    private const string MaxLearners = "4";

    /// <summary>One attempt can take all the time that an outage may last, if the members are slow.</summary>
    private const int MinAttempts = 3;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500), s_longestWait = TimeSpan.FromMinutes(1);

    /// <summary>Long enough for an election, or for a member's restart.</summary>
    private static readonly TimeSpan s_longestOutage = TimeSpan.FromSeconds(10);

    private static readonly MemberRecord s_preparing = new(MemberStage.Preparing, 0, []);

    private readonly MemberFolder _folder = new(plan);

    /// <exception cref="JoinException">The folder is in use.</exception>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public void Init()
    {
        using FileStream held = Lock();
        CheckNoSettings(MemberRecord.Read(_folder.RecordFile, ManagedFiles.Real), "etcd init");
        CheckNoData();
        if (!IsLocal(_folder.Address))
            notes.WriteLine($"warning: {_folder.Address} is not an address of this machine, so the member cannot start here yet");
        WarnOfHostName();
        Begin(s_preparing);
        string token = "etcd-" + Convert.ToHexStringLower(SecureRandom.GetBytes(8));
        var settings = new Dictionary<string, string>(plan.Settings) { ["initial-cluster-token"] = token, ["max-learners"] = MaxLearners };
        _ = PeerUrls.TryNormalize([_folder.PeerUrl], out IReadOnlyList<string>? urls, out _);
        ulong id = ClusterIdentity.InitialMemberId(urls ?? [], token);
        _folder.Write(ClusterAuthority.Create(clock), id, settings, [], clock);
        Finish(new MemberRecord(MemberStage.Founding, id, []));
        output.WriteLine($"Created a cluster in {_folder.Root}, with {plan.Name} as its first member.");
        PrintNextSteps();
        output.WriteLine("Add a member:\n  etcdctl member invite NAME");
    }

    /// <exception cref="JoinException">The token is not accepted, or the folder is in use.</exception>
    /// <exception cref="PkiException">A file cannot be written.</exception>
    public async Task JoinAsync(string token, CancellationToken cancellationToken)
    {
        var invitation = Invitation.Parse(token);
        MemberPlan.CheckInvited(plan.Name, invitation);
        if (!IsLocal(_folder.Address))
            throw new JoinException($"{_folder.Address} is not an address of this machine", "give --address one that `ip address` lists");
        WarnOfHostName();
        using FileStream held = Lock();
        MemberRecord? record = ReadRecordOfJoiner(invitation);
        CheckNoData();
        if (record is not { Stage: MemberStage.Joining } || record.Id != invitation.MemberId)
            WriteJoiner(await EnterAsync(token, invitation, record, cancellationToken));
        else if (!InputFile.ReadText(_folder.ConfigFile).Contains(_folder.PeerUrl, StringComparison.Ordinal))
            throw new JoinException("the token has been used, with another address", $"get a new one: etcdctl member invite {plan.Name}");
        else if (_folder.IsPackaged)
            PackagedService.Install(_folder);
        output.WriteLine($"Added {plan.Name} to the cluster as a learner. It becomes a voter when it has started and caught up.");
        PrintNextSteps();
    }

    /// <summary>A rejection leaves the folder as it was.</summary>
    private async Task<JoinResponse> EnterAsync(string token, Invitation invitation, MemberRecord? record, CancellationToken cancellation)
    {
        MemberRecord before = record is { Stage: MemberStage.Rejoining } ? record.WithoutToken() : record ?? s_preparing;
        string attempt = before.Secret.Length > 0 ? before.Secret : Convert.ToHexStringLower(SecureRandom.GetBytes(16));
        Begin(before with { Secret = attempt });
        var request = new JoinRequest
        {
            Token = token,
            Name = plan.Name,
            PeerUrls = { _folder.PeerUrl },
            Attempt = ByteString.CopyFromUtf8(attempt),
        };
        try
        {
            var client = new JoinClient(invitation.Addresses, [invitation.Pin], identity: null, clock);
            JoinResponse welcome = await AskAsync(client, request, cancellation);
            (s_preparing with { Secret = attempt }).Write(_folder.RecordFile, ManagedFiles.Real);
            return welcome;
        }
        catch (JoinException rejection) when (record is null && !rejection.IsTemporary)
        {
            File.Delete(_folder.RecordFile);
            if (!Directory.EnumerateFileSystemEntries(_folder.SslFolder).Any())
                Directory.Delete(_folder.SslFolder);
            throw;
        }
    }

    private void WriteJoiner(JoinResponse welcome)
    {
        IEnumerable<string> members = welcome.Members
            .SelectMany(static other => other.PeerURLs.Select(url => $"{(other.Name.Length > 0 ? other.Name : $"{other.ID:x}")}={url}"));
        var settings = new Dictionary<string, string>(welcome.Settings)
        {
            ["initial-cluster"] = string.Join(',', members.Append($"{plan.Name}={_folder.PeerUrl}")),
            ["initial-cluster-state"] = "existing",
        };
        foreach ((string flag, string value) in plan.Settings)
            settings[flag] = value;
        // The disk of the member that is replaced may have been lost to somebody, so its keys are not certified again.
        foreach (string key in Directory.GetFiles(_folder.SslFolder, "*.pem").Append(_folder.Layout.Client.Key).Where(File.Exists))
            File.Delete(key);
        IEnumerable<string> endpoints =
            welcome.Members.Where(static other => !other.IsLearner).SelectMany(static other => other.ClientURLs);
        _folder.Write(ClusterAuthority.Parse(welcome.Authority), welcome.MemberId, settings, endpoints, clock);
        Finish(new MemberRecord(MemberStage.Joining, welcome.MemberId, [.. welcome.Members.SelectMany(static other => other.PeerURLs)]));
        foreach (string warning in welcome.Warnings)
            notes.WriteLine($"warning: {warning}");
        if (settings.ContainsKey("encryption-key"))
            notes.WriteLine($"warning: the cluster encrypts its data; before the start, provide the key that {_folder.ConfigFile} names");
    }

    private async Task<JoinResponse> AskAsync(JoinClient client, JoinRequest request, CancellationToken cancellationToken)
    {
        long started = clock.GetTimestamp();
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
                if (attempt >= MinAttempts && clock.GetElapsedTime(started) > patience)
                    throw new JoinException(delay.Message, $"{delay.Cure}; then repeat this command", delay.Outcome);
                if (said != delay.Message)
                    notes.WriteLine($"waiting: {said = delay.Message}");
            }
            await Task.Delay(s_pause, clock, cancellationToken);
        }
    }

    /// <summary>A machine whose data is gone may join its own cluster again over its old settings.</summary>
    private MemberRecord? ReadRecordOfJoiner(Invitation invitation)
    {
        MemberRecord? record = MemberRecord.Read(_folder.RecordFile, ManagedFiles.Real);
        bool isSameCluster = record is { Stage: not MemberStage.Preparing }
            && AuthorityFolder.Read(_folder.Layout.AuthorityFolder, ManagedFiles.Real).Trusted
                .Any(set => set.Peer.Pin.AsSpan().SequenceEqual(invitation.Pin));
        if (!isSameCluster || !HasSettingsOfThisName())
            CheckNoSettings(record, "etcd join");
        return record;
    }

    private bool HasSettingsOfThisName() => File.Exists(_folder.EnvironmentFile)
        && InputFile.ReadText(_folder.EnvironmentFile).Contains($"ETCD_NAME=\"{plan.Name}\"", StringComparison.Ordinal);

    private void CheckNoSettings(MemberRecord? record, string command)
    {
        if (record is { Stage: MemberStage.Preparing })
            return;
        string[] own = [_folder.ConfigFile, _folder.EnvironmentFile, _folder.ClientFile, .. _folder.ManagedFolders];
        if (own.FirstOrDefault(HasContent) is { } found)
        {
            throw new JoinException(
                $"{found} exists, and {command} does not overwrite a member's files",
                _folder.IsPackaged
                    ? $"if they are no longer needed: systemctl stop etcd && {MoveAside(_folder.Root)}"
                    : $"choose another --dir; or, if they are no longer needed, stop that member and run: {MoveAside(_folder.Root)}");
        }
    }

    private void CheckNoData()
    {
        if (_folder.IsPackaged)
            PackagedService.SetUnusedStoreAside(_folder, output);
        // --dir may name a data directory by mistake.
        if (new[] { _folder.DataDirectory, _folder.Root }.Select(static path => Path.Combine(path, "member")).FirstOrDefault(HasContent)
            is { } data)
        {
            string stop = _folder.IsPackaged ? "systemctl stop etcd &&" : "stop that member and run:";
            throw new JoinException(
                $"{Path.GetDirectoryName(data)} holds the data of a member", $"if it is no longer needed, {stop} {MoveAside(data)}");
        }
    }

    private string MoveAside(string path) => $"mv {Quote(path)} {Quote($"{path}.old-{clock.GetUtcNow():yyyyMMdd-HHmmss}")}";

    private static bool HasContent(string path) => File.Exists(path) || (Directory.Exists(path)
        && Directory.EnumerateFiles(path, "*", SearchOption.AllDirectories).Any(static file => Path.GetExtension(file) != ".tmp"));

    /// <summary>Keeps a second command out of the folder until this one exits.</summary>
    private FileStream Lock()
    {
        if (_folder.IsPackaged)
            PackagedService.Check(_folder);
        string path = Path.Combine(_folder.Root, ".setup.lock");
        try
        {
            Directory.CreateDirectory(_folder.Root);
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, bufferSize: 0, FileOptions.DeleteOnClose);
        }
        catch (IOException) when (File.Exists(path))
        {
            throw new JoinException($"another etcd init or etcd join is writing to {_folder.Root}", "wait for it, or choose another --dir");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new JoinException(
                $"cannot write to {_folder.Root}: {InputFile.Reason(error)}", "choose a --dir that this user can write");
        }
    }

    private void Begin(MemberRecord record)
    {
        if (_folder.IsPackaged)
            PackagedService.Stop();
        ClusterSetup.CreateFolder(_folder.SslFolder);
        _folder.Layout.RemoveLeftovers([""]);
        record.Write(_folder.RecordFile, ManagedFiles.Real);
    }

    private void Finish(MemberRecord record)
    {
        record.Write(_folder.RecordFile, ManagedFiles.Real);
        if (_folder.IsPackaged)
            PackagedService.Install(_folder);
    }

    private void PrintNextSteps()
    {
        string start = _folder.IsPackaged ? "systemctl enable --now etcd" : $"etcd --config-file {Quote(_folder.ConfigFile)}";
        output.WriteLine($"\nStart it:\n  {start}\nAct as root in this shell:\n  . {Quote(_folder.ClientFile)}");
    }

    /// <summary>A member that is known by a host name listens on every address.</summary>
    private static bool IsLocal(string host) =>
        !IPAddress.TryParse(host, out IPAddress? address) || PeerSource.IsLocal(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    /// <summary>Only a warning: the name may be published later, or lead to this machine through address translation.</summary>
    private void WarnOfHostName()
    {
        string host = _folder.Address;
        if (IPAddress.TryParse(host, out _))
            return;
        const string Effect = "members and etcdctl reach this one only when the name leads here; correct it in DNS or /etc/hosts";
        try
        {
            if (Dns.GetHostAddresses(host) is var found && !found.Any(PeerSource.IsLocal))
                notes.WriteLine($"warning: {host} is {found.FirstOrDefault()}, which is not an address of this machine: {Effect}");
        }
        catch (SocketException)
        {
            notes.WriteLine($"warning: {host} does not resolve on this machine: {Effect}");
        }
    }
}
