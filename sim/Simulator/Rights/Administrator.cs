using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Rights;

/// <summary>Root, who changes users and roles, switches authentication on and off, and writes keys for the others to see.</summary>
internal sealed class Administrator(World world)
{
    private readonly ApiClient _client = new(world, "admin");

    public void Start() => _client.Start(async () =>
    {
        var requests = new RandomRights(_client.Chance, world.NewestMoment);
        int longestPause = _client.Chance.Magnitude(200, 3000);
        foreach (Drawn step in requests.SetUp())
            await InsistAsync(step);
        while (!world.LoadIsOver)
        {
            await _client.PauseAsync(_client.Chance.Milliseconds(8, longestPause));
            _ = _client.SendAsync(requests.Noise());
            // A managed cluster has authentication on for good.
            if (!world.Rights.Newest.IsOn && !world.Plan.IsManaged && _client.Chance.Chance(5000))
                await SwitchOnAsync();
            else if (!world.Plan.IsManaged && _client.Chance.Chance(300))
                _ = _client.SendAsync(new Drawn("Auth/AuthDisable", new AuthDisableRequest()));
            else
                _ = _client.SendAsync(requests.Administration());
        }
    });

    private async Task SwitchOnAsync()
    {
        foreach (Drawn step in RandomRights.SwitchOn())
            await InsistAsync(step);
    }

    private async Task InsistAsync(Drawn step)
    {
        while (!world.LoadIsOver && (await _client.SendAsync(step)).Fate == CallFate.Refused)
            await _client.PauseAsync(TimeSpan.FromMilliseconds(100));
    }
}
