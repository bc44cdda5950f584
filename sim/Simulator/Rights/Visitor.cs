using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Model;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Google.Protobuf;

namespace Etcd.Simulation.Rights;

/// <summary>A user who calls and watches at the edges of its rights: with its newest token, with old and forged ones, with a certificate,
/// and as nobody.</summary>
internal sealed class Visitor
{
    private readonly World _world;
    private readonly Administrator _administrator;
    private readonly ApiClient _client, _slowClient;
    private readonly RandomRights _requests;
    private readonly List<Login> _tokens = [];
    private readonly WatchConnection?[] _watches = new WatchConnection?[3];
    private bool _needsToken = true;

    public Visitor(string user, World world, Administrator administrator)
    {
        (_world, User, _client) = (world, user, new ApiClient(world, user));
        (_administrator, _slowClient) = (administrator, new ApiClient(world, $"slow {user}") { Slowness = 6000 });
        _client.Slowness = Chance.OneOf(0, 0, 1000);
        _client.LoggedIn += LoggedIn;
        _requests = new RandomRights(Chance, world.NewestMoment);
    }

    public string User { get; }

    private SimRandom Chance => _client.Chance;

    public void Start() => _client.Start(async () =>
    {
        while (!_world.LoadIsOver)
        {
            if (Chance.Chance(_needsToken ? 2500 : 150))
            {
                _needsToken = false;
                _client.Start(() => CallAsync(new Drawn("Auth/Authenticate", _requests.LogIn(User)), Login.Nobody));
            }
            Login who = _requests.PickLogin(User, _tokens);
            _client.Start(() => CallAsync(_requests.Call(who.User), who));
            if (Chance.Chance(1500))
                Watch(Chance.Below(_watches.Length - 1));
            else if (Chance.Chance(600))
                Stream();
            else if (Chance.Chance(100))
                _client.Start(OutrunAsync);
            await _client.PauseAsync(Chance.Milliseconds(8, 400));
        }
        Array.ForEach(_watches, static watch => watch?.Close());
    });

    /// <summary>Calls and watches at once, at a member whose users are changing.</summary>
    public void Visit(SimMember machine, int calls) => _client.Start(() =>
    {
        if (_world.LoadIsOver)
            return Task.CompletedTask;
        for (int i = 0; i < calls; i++)
        {
            Login who = _requests.PickLogin(User, _tokens);
            _client.Start(() => CallAsync(_requests.Call(who.User), who, machine));
        }
        Login newest = _tokens.LastOrDefault() ?? Login.ByCertificate(User);
        _administrator.WriteFor(Create(Open(_watches.Length - 1, machine, newest, _client), lacks: 0));
        return Task.CompletedTask;
    });

    private async Task CallAsync(Drawn call, Login who, SimMember? target = null)
    {
        CallAnswer<IMessage> answer = await _client.SendAsync(call, who, target);
        _needsToken |= call.Request is AuthenticateRequest
            ? answer.Value is null
            : who == _tokens.LastOrDefault() && (answer.Error == EtcdError.InvalidAuthToken || answer.Error == EtcdError.AuthOldRevision);
    }

    /// <summary>Clients watch right after their login, when some members have not applied it yet.</summary>
    private void LoggedIn(Login login)
    {
        _tokens.Add(login);
        SimMember? lagging = _world.Members.Find(machine => machine.Running?.Auth.Current.Revision < _world.Rights.Newest.Revision);
        if (lagging is not null && !_world.LoadIsOver && Chance.Chance(7000))
            _client.Start(() => Task.FromResult(Create(Open(Chance.Below(_watches.Length - 1), lagging, login, _client), lacks: 0)));
    }

    /// <summary>Gets a new password and logs in with it, while another member applies nothing.</summary>
    private async Task OutrunAsync()
    {
        (SimMember lagging, SimMember other) = (_world.PickMember(Chance), _world.PickMember(Chance));
        if (lagging == other || lagging == _world.Leader || _world.LoadIsOver || !_world.Rights.Newest.IsOn)
            return;
        lagging.Delays.StallApply(Chance.Milliseconds(100, 400));
        await _client.SendAsync(_requests.NewPassword(User), target: other);
        await CallAsync(new Drawn("Auth/Authenticate", _requests.LogIn(User)), Login.Nobody, other);
    }

    private void Stream()
    {
        Login who = _requests.PickLogin(User, _tokens);
        Drawn call = _requests.Stream(who.User);
        if (call.Request is LeaseKeepAliveRequest renewal)
            new RenewalStream(_world, _client, _world.PickMember(Chance), who).Start(renewal);
        else
            _slowClient.Start(() => _slowClient.SendAsync(call, who));
        if (Chance.Chance(4000) && HasRight(who, call.Request))
            _administrator.Revoke(User, call.Request);
    }

    /// <summary>A running stream is mostly left alone or gets another request, so that changes of rights meet it.</summary>
    private void Watch(int slot)
    {
        if (_watches[slot] is not { IsOpen: true } stream || Chance.Chance(1000))
            Create(Open(slot, _world.PickMember(Chance), _requests.PickLogin(User, _tokens), Chance.Chance(4000) ? _slowClient : _client));
        else if (Chance.Chance(2500))
            Create(stream);
        else if (Chance.Chance(2000))
            stream.Send(new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = Chance.Below(3) } });
        else if (Chance.Chance(3000))
            AskForProgress(stream);
    }

    private static void AskForProgress(WatchConnection stream) => stream.Send(new WatchRequest { ProgressRequest = new() });

    private WatchConnection Open(int slot, SimMember machine, Login who, ApiClient client)
    {
        _watches[slot]?.Close();
        (WatchConnection? stream, int running) = (null, 0);
        _watches[slot] = stream = new WatchConnection(_world, client, machine, response =>
        {
            running += (response.Created ? 1 : 0) - (response.Canceled ? 1 : 0);
            if (running <= 0)
                stream!.Close();
        })
        { Who = who };
        return stream;
    }

    /// <summary>A few ids are chosen, so that some are used again.</summary>
    private WatchCreateRequest Create(WatchConnection stream, int? lacks = null)
    {
        WatchCreateRequest watch = _requests.Watch(stream.Who.User, lacks);
        watch.WatchId = Chance.Chance(2500) ? Chance.Below(3) : 0;
        stream.Send(new WatchRequest { CreateRequest = watch });
        if (lacks is null)
            Endanger(stream, watch);
        return watch;
    }

    /// <summary>A slow client may also ask for progress, or cancel the watch, while its events wait.</summary>
    private void Endanger(WatchConnection stream, WatchCreateRequest watch)
    {
        if (!Chance.Chance(2000) || !HasRight(stream.Who, watch))
            return;
        _administrator.Revoke(User, watch);
        for (int left = Chance.Below(4); left > 0; left--)
            _client.Process.After(Chance.Milliseconds(100, 2000), "progress", () => AskForProgress(stream));
        var cancel = new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = watch.WatchId } };
        if (Chance.Chance(5000))
            _client.Process.After(Chance.Milliseconds(100, 2000), "cancel", () => stream.Send(cancel));
    }

    private bool HasRight(Login who, IMessage request) =>
        _world.NewestMoment() is (var keys, { IsOn: true } access) && who.Judge(Need.Of(request, keys), access) == Verdict.Allowed;
}
