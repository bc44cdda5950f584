namespace Etcd.Server.Lifecycle;

/// <summary>The way in which a member is deployed: plain, managed, or as a pod. <see cref="MemberRunner"/> calls these methods in their
/// order here, once for each run.</summary>
/// <remarks>A method ends the run by throwing. <see cref="MemberRun.End"/> gives that an outcome other than a failure.</remarks>
public interface IDeployment
{
    /// <summary>Decides how the member starts, and writes the certificates that its ports need. It may wait for other members.</summary>
    /// <param name="rejoin">The end of the last run if the member needs a new id, otherwise null.</param>
    Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin);

    /// <summary>Checks that the member may take part in the cluster of its data. It has not connected to that cluster yet.</summary>
    Task CheckIdentityAsync(MemberRun run, DataIdentity data) => Task.CompletedTask;

    /// <summary>Creates the services that the ports need. The member runs, and both ports are closed.</summary>
    PortServices Attach(MemberRun run) => PortServices.None;

    /// <summary>Does what must come before the first client, such as turning authentication on. The peer port is open.</summary>
    Task InitializeAsync(MemberRun run) => Task.CompletedTask;

    /// <summary>Starts the jobs of a member that is ready.</summary>
    void Serve(MemberRun run)
    {
    }

    /// <summary>Whether <see cref="PrepareAsync"/> can get the member a new id after this outcome.</summary>
    bool CanRejoinAfter(RunOutcome outcome) => false;

    /// <summary>Runs after the last run, before the server exits.</summary>
    Task FinishAsync(RunOutcome outcome, CancellationToken stopping) => Task.CompletedTask;
}
