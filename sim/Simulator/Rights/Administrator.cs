using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Google.Protobuf;

namespace Etcd.Simulation.Rights;

/// <summary>Root, who changes users and roles, switches authentication on and off, and writes keys for the others to see.</summary>
internal sealed class Administrator
{
    private readonly World _world;
    private readonly ApiClient _client;
    private readonly RandomRights _requests;

    public Administrator(World world)
    {
        (_world, _client) = (world, new ApiClient(world, "admin"));
        _requests = new RandomRights(_client.Chance, world.NewestMoment);
    }

    public void Start() => _client.Start(async () =>
    {
        int longestPause = _client.Chance.Magnitude(200, 3000);
        foreach (Drawn step in _requests.SetUp())
            await InsistAsync(step);
        while (!_world.LoadIsOver)
        {
            await _client.PauseAsync(_client.Chance.Milliseconds(8, longestPause));
            _ = _client.SendAsync(_requests.Noise());
            // A managed cluster has authentication on for good.
            if (!_world.Rights.Newest.IsOn && !_world.Plan.IsManaged && _client.Chance.Chance(5000))
                await SwitchOnAsync();
            else if (!_world.Plan.IsManaged && _client.Chance.Chance(300))
                _ = _client.SendAsync(new Drawn("Auth/AuthDisable", new AuthDisableRequest()));
            else
                _ = _client.SendAsync(_requests.Administration());
        }
    });

    /// <summary>Soon takes a right that is in use, writes a few keys, and gives the right back.</summary>
    /// <param name="request">Null for any of the user's rights.</param>
    /// <param name="lasts">The least time for which the right is gone.</param>
    /// <param name="at">Null for any member.</param>
    public void Revoke(string user, IMessage? request, TimeSpan lasts = default, SimMember? at = null) => _client.Start(async () =>
    {
        await _client.PauseAsync(_client.Chance.Milliseconds(2, 500));
        (Drawn change, Drawn? undo) = _requests.Revocation(user, request);
        if (_world.LoadIsOver || (await _client.SendAsync(change, target: at)).Value is null)
            return;
        for (int left = _client.Chance.Below(4); left > 0 && !_world.LoadIsOver; left--)
            await _client.SendAsync(_requests.NoiseFor(request), target: at);
        await _client.PauseAsync(lasts + _client.Chance.Milliseconds(50, 3000));
        if (undo is { } regrant && !_world.LoadIsOver)
            await _client.SendAsync(regrant);
    });

    /// <summary>Soon writes a key that the stream shows.</summary>
    public void WriteFor(IMessage stream) => _client.Start(async () =>
    {
        await _client.PauseAsync(_client.Chance.Milliseconds(10, 200));
        if (!_world.LoadIsOver)
            await _client.SendAsync(_requests.NoiseFor(stream));
    });

    /// <summary>Sends any change at once.</summary>
    public void ChangeAt(SimMember machine) => _client.Start(() => _client.SendAsync(_requests.Administration(), target: machine));

    private async Task SwitchOnAsync()
    {
        foreach (Drawn step in RandomRights.SwitchOn())
            await InsistAsync(step);
    }

    private async Task InsistAsync(Drawn step)
    {
        while (!_world.LoadIsOver && (await _client.SendAsync(step)).Fate == CallFate.Refused)
            await _client.PauseAsync(TimeSpan.FromMilliseconds(100));
    }
}
