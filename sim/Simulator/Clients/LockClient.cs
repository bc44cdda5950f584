using Etcd.Protocol.Elections;
using Etcd.Protocol.Kv;
using Etcd.Protocol.Locks;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Google.Protobuf;

namespace Etcd.Simulation.Clients;

/// <summary>Competes for one name, as a lock or an election, with leases that may expire while it waits. Whoever a response calls the
/// owner must have had the oldest key at some moment of that call.</summary>
internal sealed class LockClient(int number, World world)
{
    private static readonly ByteString s_name = KvCodec.Bytes("q");

    private readonly ApiClient _client = new(world, $"locker{number}");
    private readonly ApiClient _observer = new(world, $"observer{number}") { Slowness = number % 2 * 6000 };

    public void Start() => _client.Start(async () =>
    {
        while (!world.LoadIsOver)
        {
            var grant = new LeaseGrantRequest { TTL = _client.Chance.Between(2, 6) };
            if ((await _client.CallAsync<LeaseGrantResponse>("Lease/LeaseGrant", grant)).Value is { ID: var lease })
                await (_client.Chance.Chance(5000) ? LockAsync(lease) : CampaignAsync(lease));
            await _client.PauseAsync(_client.Chance.Milliseconds(50, 1000));
        }
    });

    private static KeyValue? OwnerIn(KeySpace state) =>
        state.Keys.Where(static pair => pair.Key.Span.StartsWith("q/"u8)).MinBy(static pair => pair.CreateRevision);

    private async Task LockAsync(long lease)
    {
        LockResponse? held = await CallAsync<LockResponse>(
            "Lock/Lock", new LockRequest { Name = s_name, Lease = lease }, static (response, owner) => owner.Key == response.Key);
        if (held is null)
            return;
        await HoldAsync();
        await _client.CallAsync<UnlockResponse>("Lock/Unlock", new UnlockRequest { Key = held.Key });
    }

    private async Task CampaignAsync(long lease)
    {
        CampaignResponse? won = await CallAsync<CampaignResponse>(
            "Election/Campaign", new CampaignRequest { Name = s_name, Lease = lease },
            static (response, owner) => owner.Key == response.Leader.Key && owner.CreateRevision == response.Leader.Rev);
        var question = new LeaderRequest { Name = s_name };
        await CallAsync<LeaderResponse>("Election/Leader", question, static (response, owner) => owner.Equals(response.Kv));
        if (won is null)
            return;
        _observer.Start(() => _observer.CallAsync<LeaderResponse>("Election/Observe", question));
        await HoldAsync();
        // An observer that lags meets several values, and reads the large ones from the database.
        for (int left = _client.Chance.Between(1, 6); left > 0; left--)
        {
            string value = $"leader {lease} {left}".PadRight(_client.Chance.Magnitude(1, 4000));
            var proclamation = new ProclaimRequest { Leader = won.Leader, Value = KvCodec.Bytes(value) };
            await CallAsync<ProclaimResponse>("Election/Proclaim", proclamation, (_, owner) => owner.Value == proclamation.Value);
        }
        await _client.CallAsync<ResignResponse>("Election/Resign", new ResignRequest { Leader = won.Leader });
    }

    private Task HoldAsync() => _client.PauseAsync(_client.Chance.Milliseconds(30, 4000));

    private async Task<T?> CallAsync<T>(string method, IMessage request, Func<T, KeyValue, bool> fitsOwner)
        where T : class, IMessage, new()
    {
        int first = (int)world.States.PublishedIndex;
        T? response = (await _client.CallAsync<T>(method, request)).Value;
        IEnumerable<KeyValue> owners = world.States.Model.Skip(first).Select(OwnerIn).OfType<KeyValue>();
        if (response is not null && !owners.Any(owner => fitsOwner(response, owner)))
            world.Findings.Add("lock: wrong owner", $"{method} {request} → {response}");
        return response;
    }
}
