namespace Etcd.Server.Lifecycle;

/// <summary>A member with the flags of Go's etcd. It starts wherever that does, and only its operator replaces it.</summary>
public sealed class PlainDeployment(MemberOptions options) : IDeployment
{
    public Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin) => Task.FromResult(options);
}
