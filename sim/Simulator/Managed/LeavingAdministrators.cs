using Etcd.Enrollment;
using Etcd.Enrollment.Access;
using Etcd.Protocol.Joining;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Simulation.Managed;

/// <summary>Administrators who make an invitation, lose their right, and use the token at once. No member may accept it.</summary>
/// <param name="join">Presents a token under a name.</param>
internal sealed class LeavingAdministrators(World world, ManagedCluster cluster, Func<SimProcess, string, string, Task<JoinResponse?>> join)
{
    private readonly SimRandom _chance = SimRandom.For(world.Plan.Seed, "leaving administrators");
    private readonly SimProcess _process = world.NewClientProcess("leavers");

    public void Start() => _process.Soon("leaving administrators", () => _ = RunAsync());

    private static Task ProposeAsync(ManagedLife life, RequestKind kind, IMessage request) =>
        life.Member.ProposeAsServerAsync(kind, request, CancellationToken.None);

    private static async Task<InviteResponse> InviteAsAsync(ManagedLife life, string user)
    {
        await ProposeAsync(life, RequestKind.AuthUserAdd, new AuthUserAddRequest { Name = user, Options = new() { NoPassword = true } });
        await ProposeAsync(life, RequestKind.AuthUserGrantRole, new AuthUserGrantRoleRequest { User = user, Role = "root" });
        return await life.Inviter.InviteAsync(new InviteRequest { Name = user }, Asker.Of(life.Member.Auth.Current, user, null), default);
    }

    private static async Task<string> EndAsync(ManagedLife life, string user, bool deletes)
    {
        await (deletes
            ? ProposeAsync(life, RequestKind.AuthUserDelete, new AuthUserDeleteRequest { Name = user })
            : ProposeAsync(life, RequestKind.AuthUserRevokeRole, new AuthUserRevokeRoleRequest { Name = user, Role = "root" }));
        return user;
    }

    private async Task RunAsync()
    {
        for (int number = 0; !world.LoadIsOver; number++)
        {
            await world.PauseAsync(_process, _chance.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8)));
            (string user, bool deletes) = ($"leaver{number}", _chance.Chance(5000));
            if (await cluster.CallAsync(_process, (life, _) => InviteAsAsync(life, user)) is not { Token: var token }
                || await cluster.CallAsync(_process, (life, _) => EndAsync(life, user, deletes)) is null)
            {
                continue;
            }
            JoinResponse? response = await join(_process, token, user);
            if (response is { Outcome: JoinResponse.Types.Outcome.Accepted })
                world.Findings.Add("managed: invitation outlives its inviter", $"the token of {user} was accepted after it had left");
            else if (response is { Outcome: JoinResponse.Types.Outcome.Expired })
                world.Reached.Add("invitation of a former administrator rejected");
        }
    }
}
