using Etcd.Enrollment.Joining;
using Etcd.Kubernetes.Running;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Etcd.Server.Boot;
using Etcd.Server.Lifecycle;

namespace Etcd.App.Bitnami;

/// <summary>Bitnami's image outside their charts, as under Compose. It is an ordinary member, except that a new cluster turns
/// authentication on before its first client.</summary>
/// <param name="rootPassword">Empty leaves authentication off.</param>
internal sealed class ContainerDeployment(MemberOptions options, string rootPassword) : IDeployment
{
    public Task<MemberOptions> PrepareAsync(MemberRun run, RunOutcome? rejoin) => Task.FromResult(options);

    public async Task InitializeAsync(MemberRun run)
    {
        UnusedRootPassword.Declare(run.Member, rootPassword);
        if (LacksRoot(run.Member))
            await run.WaitUntilReadyAsync();
        while (LacksRoot(run.Member))
        {
            try
            {
                await RootAccount.CreateAsync(run.Member, rootPassword, run.Stopping);
            }
            catch (BootException failure) when (failure.InnerException is EtcdException { Error: var error }
                && (error == EtcdError.UserAlreadyExists || error == EtcdError.RoleAlreadyExists || !LacksRoot(run.Member)))
            {
                // All members of a new cluster do this at once, and another has taken this step first.
            }
        }
    }

    private bool LacksRoot(Member member) => rootPassword.Length > 0 && !member.Auth.Current.Enabled && member.Kv.CurrentRevision <= 1;
}
