using Etcd.Protocol.Errors;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Member = Etcd.Server.Member;

namespace Etcd.Simulation.Rights;

/// <summary>Logs in and out as the console does. No member accepts the token of a session once it has got past the log-out, be it by
/// entries, a snapshot or a restart.</summary>
internal sealed class SessionUser(World world)
{
    private readonly ApiClient _client = new(world, "console");
    private readonly List<(string Token, ulong EndedBy)> _ended = [];

    public void Start() => _client.Start(async () =>
    {
        while (!world.LoadIsOver)
        {
            await _client.PauseAsync(_client.Chance.Milliseconds(200, 2000));
            string user = _client.Chance.Pick(RandomRights.Users);
            if (world.Rights.Newest is { IsOn: true } access && access.Users.GetValueOrDefault(user)?.Password is { } password)
                _client.Start(() => WorkAsync(user, password));
            world.Members.ForEach(Try);
        }
    });

    /// <summary>Brings the tokens of all ended sessions to a member.</summary>
    public void Try(SimMember machine) => _client.Start(() => CallAsync(machine, async member =>
    {
        foreach ((string token, ulong endedBy) in _ended.Where(ended => ended.EndedBy <= member.AppliedIndex).ToArray())
        {
            if (await IsAcceptedAsync(member, token))
                world.Findings.Add("rights: session outlives its log-out", $"{machine.Name} accepts a token that had ended by {endedBy}");
        }
        return true;
    }));

    private static async Task<bool> IsAcceptedAsync(Member member, string token)
    {
        try
        {
            return await member.Tokens.FindAsync(token, CancellationToken.None) is not null;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    private async Task WorkAsync(string user, string password)
    {
        CallAnswer<string> login = await CallAsync(
            world.PickMember(_client.Chance),
            member => member.AuthenticateAsync(user, password, memory: null, beginsSession: true, CancellationToken.None).AsTask());
        if (login.Value is not { } token)
            return;
        await _client.PauseAsync(_client.Chance.Milliseconds(10, 4000));
        if (world.LoadIsOver)
            return;
        await CallAsync(world.PickMember(_client.Chance), async member =>
        {
            await member.LogOutAsync(token, CancellationToken.None);
            _ended.Add((token, world.States.AppliedIndex));
            world.Reached.Add("logged out");
            return true;
        });
    }

    private Task<CallAnswer<T>> CallAsync<T>(SimMember machine, Func<Member, Task<T>> call) =>
        world.ClientNetwork.CallAsync(_client.Process, machine, call, ApiClient.Patience);
}
