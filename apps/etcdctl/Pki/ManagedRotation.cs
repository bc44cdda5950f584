using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation;
using Etcd.Pki.Cluster;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcdctl.Cli;
using Etcdctl.Commands.Archive;
using Etcdctl.Commands.Clients;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary><c>pki rotate</c> and <c>pki retire</c> without <c>--out</c>: asks for rounds, and says what the members wait for.</summary>
internal sealed class ManagedRotation(Invocation invocation)
{
    private const int LastStep = 4;

    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100), s_longestPause = TimeSpan.FromSeconds(5);

    // A round waits for members that do not respond, and for a few writes to each disk.
    private static readonly TimeSpan s_roundLimit = TimeSpan.FromSeconds(30);

    private static readonly string[] s_keyNotes =
    [
        "root gets a key of the new type on each member at that member's next start, which ends copies of the old key",
        "clients keep their keys; for one of the new type, run etcdctl client remove NAME and etcdctl client add NAME",
    ];

    private readonly HashSet<string> _told = [];
    private int _stepsTold;
    private bool _hasBegun;

    public static IEnumerable<Flag> Flags =>
    [
        Flag.List("skip-members", "", "without --out: go on without these members if they fail, which cuts them off"),
        Flag.Bool("skip-clients", value: false, "without --out: go on without clients that still use the old CA, which cuts them off"),
        Flag.Bool("wait", value: true, "without --out: wait for members and clients; if false, exit with 1 instead"),
    ];

    /// <summary>Null unless the command has one of those flags.</summary>
    public CompanyFlags? Company { get; init; }

    private bool Waits => invocation.Flags.IsOn("wait");

    /// <summary>Whether a command is for a managed cluster, and not for a folder.</summary>
    /// <param name="folderFlags">Those that only a folder has.</param>
    public static bool IsMeant(Invocation invocation, IEnumerable<string> folderFlags)
    {
        FlagSet flags = invocation.Globals;
        bool namesFolder = folderFlags.Any(flags.IsChanged);
        if (namesFolder && Flags.Select(static flag => flag.Name).FirstOrDefault(flags.IsChanged) is { } misplaced)
            throw Invocation.BadArguments($"--{misplaced} is for a cluster that etcd init has made, and excludes --out and its flags");
        // Such a cluster cannot be called without a certificate.
        return !namesFolder && flags.Text("cert").Length > 0 && invocation.Arguments.Count == 0;
    }

    public async Task RunAsync(RotateRequest request)
    {
        ClientSettings settings = ClientSettings.From(invocation);
        if (!invocation.Globals.IsChanged("command-timeout"))
            settings = settings with { CommandTimeout = s_roundLimit };
        request.SkipMembers.AddRange(invocation.Flags.List("skip-members"));
        request.SkipClients = invocation.Flags.IsOn("skip-clients");
        (request.CaRequest, request.CaCertificate) = (Company is { RequestFile.Length: > 0 }, Company?.Certificates ?? "");
        Aim(request, request.Stolen || request.Retire ? -1 : 0);
        int staleRounds = 0;
        for (TimeSpan pause = s_firstPause; _stepsTold < LastStep;)
        {
            RotateResponse? response = await RoundAsync(settings, request);
            if (response is not null)
            {
                _hasBegun = true;
                Aim(request, response.Generation);
                request.Stolen |= response.Stolen;
                if (response.Step >= LastStep)
                    await ConfirmBackupAsync(settings);
                Tell(request, response);
                if (response.Step >= LastStep)
                    Report(response);
            }
            if (response is { CaRequest.Length: > 0 })
            {
                Tell(PkiCommands.Guard(() => Company!.WriteRequest(response.CaRequest, "run: etcdctl pki rotate")));
                Report(response);
                return;
            }
            if (response is { CallerMustRenew: true, Stolen: true })
            {
                // The member on this machine has replaced root's files by now, and the next round uses them.
                if (++staleRounds > 2)
                    throw new ExitException(ExitCode.Error, $"{settings.Tls.Cert} is not renewed; repeat this as root on a member");
            }
            else if (response is { CallerMustRenew: true })
            {
                await RenewCommand.RenewAsync(invocation, settings);
                Tell($"renewed {settings.Tls.Cert}, which this command uses");
            }
            else if (response is { WaitingFor.Count: > 0 } && !Waits)
            {
                Report(response);
                throw new ExitException(ExitCode.Error, "the rotation is not complete; repeat the command to go on");
            }
            bool isBlocked = response is null or { WaitingFor.Count: > 0 } or { CallerMustRenew: true };
            pause = !isBlocked ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Clamp(pause.Ticks * 2, s_firstPause.Ticks, s_longestPause.Ticks));
            await Task.Delay(pause, invocation.Interrupted);
        }
    }

    /// <summary>Generation 1 makes a member do nothing if it does not know the rest of the request.</summary>
    private void Aim(RotateRequest request, long generation)
    {
        request.Generation = Company is null && request.Change is null ? generation : 1;
        request.Change?.Generation = generation;
    }

    /// <summary>With a new connection each time: the files of this very command change on the way.</summary>
    /// <returns>Null if the cluster is unavailable for the moment.</returns>
    private async Task<RotateResponse?> RoundAsync(ClientSettings settings, RotateRequest request)
    {
        using EtcdClient client = await settings.ConnectAsync(invocation.Terminal, invocation.Interrupted);
        try
        {
            return await ClientCommands.ManagedAsync(client.Maintenance.RotateCasAsync(request, invocation.Interrupted));
        }
        catch (EtcdClientException failure)
        {
            string line = await Failure.DescribeAsync(failure, settings, invocation.Terminal);
            // The last step also closes connections of the old CA, which may be this one if two commands run at once.
            if (!_hasBegun || !Waits || failure.Code is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded))
                throw new ExitException(ExitCode.Error, line);
            Tell($"waiting for the cluster: {line}");
            return null;
        }
    }

    private async Task ConfirmBackupAsync(ClientSettings settings)
    {
        using EtcdClient client = settings.Create(invocation.Terminal);
        var wait = new ArchiveWait(invocation, client);
        await wait.RunAsync("would bring the earlier CAs back");
        if (wait.Status is null or { KeepsSettings: true, KeepsCas: false })
            Tell("no encrypted archive keeps the CAs: copy a member's --ca-dir to a safe place, because earlier copies are outdated");
    }

    private static IEnumerable<string> Describe(int step, RotateRequest request, RotateResponse response)
    {
        string all = response.Skipped.Any(static one => one.IsMember) ? "all members but the skipped ones" : "all members";
        if (request.Retire)
        {
            return step < LastStep ? []
                : [$"{all} show certificates of the present CA only; programs that trust neither it nor a root above it are cut off"];
        }
        return step switch
        {
            1 when response.PeersOnly => [$"step 1 of 4: {all} trust the old and the new CA of the peers"],
            2 when response.PeersOnly => ["step 2 of 4: peers get their certificates from the new CA"],
            3 when response.PeersOnly => ["step 3 of 4: the clients' CA stays, so clients need no new files and no restart"],
            _ when response.PeersOnly => ["step 4 of 4: the old CA of the peers is dropped and its key deleted; the rotation is complete"],
            1 => [$"step 1 of 4: {all} trust the old and the new CAs"],
            2 when response.Stolen => ["step 2 of 4: peers get their certificates from the new CAs; no client is renewed"],
            2 => ["step 2 of 4: peers and clients get their certificates from the new CAs"],
            3 when response.KeepsEarlierKey => ["step 3 of 4: an earlier CA cannot cross-sign, so it keeps signing server certificates"],
            3 => ["step 3 of 4: the members show certificates of the new CA to clients"],
            _ =>
            [
                .. NotesOf(response),
                .. request.Change is null ? [] : s_keyNotes,
                response.KeepsEarlierKey
                    ? $"step 4 of 4: {all} reject clients and peers of the old CAs; the rotation is complete"
                    : "step 4 of 4: the old CAs are dropped and their keys deleted"
                        + $"{(response.Skipped.Count > 0 ? ", without regard to those skipped" : "")}; the rotation is complete",
            ],
        };
    }

    private static string[] NotesOf(RotateResponse response) => response switch
    {
        { Stolen: true } =>
        [
            "every client is cut off: for each, run etcdctl client add NAME, copy the files, and restart it",
            "not checked: what a thief has changed as root; see etcdctl member list, user list and role list",
        ],
        { ServesEarlierCas: true } =>
        [
            "not checked: which CAs running programs have loaded. Those with only the previous CA keep working",
            "when all have been restarted, end that with: etcdctl pki retire",
        ],
        _ => [],
    };

    private void Report(RotateResponse response) => invocation.Report(json =>
    {
        json.Member("complete", response.Step >= LastStep).Member("step", response.Step).Member("generation", response.Generation)
            .Objects("waitingFor", response.WaitingFor, Write).Objects("skipped", response.Skipped, Write);

        void Write(Obstacle one) =>
            json.Member("kind", one.IsMember ? "member" : "client").Member("name", one.Name).Member("reason", one.Reason);
    });

    private void Tell(RotateRequest request, RotateResponse response)
    {
        while (_stepsTold < Math.Min(response.Step, LastStep))
        {
            foreach (string line in Describe(++_stepsTold, request, response))
                Tell(line);
        }
        if (request.Change is { PeersOnly: false } change && KeyTypes.Parse(change.KeyType).IsMlDsa())
            Tell($"note: {KeyTypes.ClientWarning}");
        foreach (string note in response.Notes)
            Tell($"note: {note}");
        foreach (Obstacle skipped in response.Skipped)
        {
            Tell(skipped.IsMember
                ? $"going on without member {skipped.Name}, which is cut off; then: "
                    + ShellLine.Of($"etcdctl member replace {skipped.Name:operand}")
                : $"going on without client {skipped.Name}; its old files stop working, and etcdctl client add makes new ones");
        }
        foreach (Obstacle obstacle in response.WaitingFor)
            Tell($"waiting for {(obstacle.IsMember ? "member" : "client")} {obstacle.Name}: {obstacle.Reason}");
        if (response.WaitingFor.Count == 0 || response.CallerMustRenew)
            return;
        string[] members =
            [.. response.WaitingFor.Concat(response.Skipped).Where(static one => one.IsMember).Select(static one => one.Name)];
        string command = request.Retire ? "etcdctl pki retire"
            : response.Step < 2 && (Company is not null || request.SelfSigned || request.Change is not null) ? "repeat the command with"
            : "etcdctl pki rotate";
        Tell($"to cut them off instead: {command}"
            + (members.Length > 0 ? ShellLine.Of($" --skip-members {string.Join(',', members)}") : "")
            + (response.WaitingFor.Any(static one => !one.IsMember) ? " --skip-clients" : ""));
    }

    private void Tell(string line)
    {
        if (!_told.Add(line))
            return;
        invocation.Terminal.Out.Write(line + "\n");
        invocation.Terminal.Out.Flush();
    }
}
