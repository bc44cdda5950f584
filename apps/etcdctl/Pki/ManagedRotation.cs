using Etcd.Cli;
using Etcd.Client;
using Etcd.Enrollment.Rotating;
using Etcd.Pki.Text;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Errors;
using Etcdctl.Cli;
using Etcdctl.Commands.Clients;
using Etcdctl.Globals;

namespace Etcdctl.Pki;

/// <summary><c>pki rotate</c> without <c>--out</c>: asks the members for one round after the other, and says what they wait for.</summary>
internal sealed class ManagedRotation(Invocation invocation)
{
    private static readonly TimeSpan s_firstPause = TimeSpan.FromMilliseconds(100), s_longestPause = TimeSpan.FromSeconds(5);

    // A round waits for members that do not respond, and for a few writes to each disk.
    private static readonly TimeSpan s_roundLimit = TimeSpan.FromSeconds(30);

    private static readonly string[] s_steps =
    [
        "step 1 of 4: all members trust the old and the new CAs",
        "step 2 of 4: peers and clients get their certificates from the new CAs",
        "step 3 of 4: the members show certificates of the new CA to clients",
        "step 4 of 4: the old CAs are dropped and their keys deleted; the rotation is complete",
    ];

    private readonly HashSet<string> _told = [];
    private int _stepsTold;

    private bool Waits => invocation.Flags.IsOn("wait");

    public async Task RunAsync()
    {
        ClientSettings settings = ClientSettings.From(invocation);
        if (!invocation.Globals.IsChanged("command-timeout"))
            settings = settings with { CommandTimeout = s_roundLimit };
        var request = new RotateRequest
        {
            SkipMembers = { invocation.Flags.List("skip-members") },
            SkipClients = invocation.Flags.IsOn("skip-clients"),
        };
        for (TimeSpan pause = s_firstPause; _stepsTold < Rotation.Done;)
        {
            RotateResponse? response = await RoundAsync(settings, request);
            if (response is not null)
            {
                request.Generation = response.Generation;
                Tell(response);
            }
            if (response is { CallerMustRenew: true })
            {
                await RenewCommand.RenewAsync(invocation, settings);
                Tell($"renewed {settings.Tls.Cert}, which this command uses");
            }
            else if (response is { WaitingFor.Count: > 0 } && !Waits)
            {
                throw new ExitException(ExitCode.Error, "the rotation is not complete; repeat the command to go on");
            }
            bool isBlocked = response is null or { WaitingFor.Count: > 0 } or { CallerMustRenew: true };
            pause = !isBlocked ? TimeSpan.Zero : TimeSpan.FromTicks(Math.Clamp(pause.Ticks * 2, s_firstPause.Ticks, s_longestPause.Ticks));
            await Task.Delay(pause, invocation.Interrupted);
        }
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
            if (request.Generation == 0 || !Waits || failure.Code is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded))
                throw new ExitException(ExitCode.Error, line);
            Tell($"waiting for the cluster: {line}");
            return null;
        }
    }

    private void Tell(RotateResponse response)
    {
        for (; _stepsTold < Math.Min(response.Step, Rotation.Done); _stepsTold++)
            Tell(s_steps[_stepsTold]);
        foreach (Obstacle skipped in response.Skipped)
        {
            Tell(skipped.IsMember
                ? $"going on without member {skipped.Name}, which is cut off; then: etcdctl member replace {ShellWord.Quote(skipped.Name)}"
                : $"going on without client {skipped.Name}; its old files stop working, and etcdctl client add makes new ones");
        }
        foreach (Obstacle obstacle in response.WaitingFor)
            Tell($"waiting for {(obstacle.IsMember ? "member" : "client")} {obstacle.Name}: {obstacle.Reason}");
        if (response.WaitingFor.Count == 0 || response.CallerMustRenew)
            return;
        string[] members =
            [.. response.WaitingFor.Concat(response.Skipped).Where(static one => one.IsMember).Select(static one => one.Name)];
        Tell("to cut them off instead: etcdctl pki rotate"
            + (members.Length > 0 ? $" --skip-members {ShellWord.Quote(string.Join(',', members))}" : "")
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
