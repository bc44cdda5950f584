using Etcd.Bolt;
using Etcd.Foundation.Files;
using Etcd.Protocol.Rpc;
using Etcd.Store.Comparing;
using Etcd.TestKit;
using Etcd.TestKit.Processes;
using Google.Protobuf;

namespace ApiResponses;

/// <summary>One member of ours and one of Go's etcd, and a client for each user at each of them.</summary>
internal sealed class MixedCluster : IDisposable
{
    private static readonly string[] s_passwords = ["secret0", "secret1"];

    private readonly TempDirectory _folder = new();
    private readonly TestPki? _pki;
    private readonly GoProgram _go;
    private readonly ProcessCluster _cluster;
    private readonly Dictionary<(Side, string User), RawClient> _clients = [];
    private readonly Dictionary<(Side, string User), string?> _tokens = [];
    private ulong _learnerId = 1;

    /// <param name="usesCertificates">Users are named by certificates instead of tokens.</param>
    public MixedCluster(GoProgram go, bool usesCertificates, params string[] flags)
    {
        (_go, _pki) = (go, usesCertificates ? new TestPki() : null);
        string[] tls = _pki?.Issue("member") is { } pair
            ? ["--cert-file", pair.Cert, "--key-file", pair.Key, "--client-cert-auth", "--trusted-ca-file", _pki.CaFile]
            : [];
        _cluster = new ProcessCluster(
            _folder, [new(EtcdProgram.Ours, ["--auto-disarm-nospace=false"]), new(go.Path, [])],
            ["--bcrypt-cost=4", "--strict-reconfig-check=false", "--snapshot-count=700", .. tls, .. flags]);
    }

    /// <summary>The end of the log of a member that has exited; null while both run.</summary>
    public string? Crash => _cluster.Members.Where(static member => member.LastRun.HasExited).Select(static member =>
        $"{member.Program} has exited: {member.LastRun.Log.Split('\n').FirstOrDefault(IsFatal) ?? member.LastRun.Log}").FirstOrDefault();

    public EtcdProcess this[Side side] => _cluster.Members[(int)side];

    /// <summary>Starts the members and adds the user root. Authentication stays off.</summary>
    public async Task StartAsync()
    {
        await Task.Run(() => _cluster.Start());
        await Wait.UntilAsync(async () => (await ClientOf(Side.Ours, Call.Root).GetAsync("/version"))
            .Contains($"\"etcdcluster\":\"3.{_go.Release.Minor}.0\"", StringComparison.Ordinal));
        await AskAsync<IMessage>(Side.Go, "UserAdd", new AuthUserAddRequest { Name = Call.Root, Password = s_passwords[0] });
        await AskAsync<IMessage>(Side.Go, "UserGrantRole", new AuthUserGrantRoleRequest { User = Call.Root, Role = Call.Root });
        await SettleAsync();
    }

    public async Task<Response> SendAsync(Side side, Call call)
    {
        // Each cluster makes its own id for a new member, so a request that has none means the last learner.
        if (call.Method is "MemberRemove" or "MemberUpdate")
            call = call with { Bytes = ByteString.CopyFrom([.. new MemberRemoveRequest { ID = _learnerId }.ToByteArray(), .. call.Bytes]) };
        Response response = await ClientOf(side, call.User).SendAsync(call, await TokenOfAsync(side, call.User));
        if (response.Messages is [MemberAddResponse added])
            _learnerId = added.Member.ID;
        if (response.IsOk && call.Method is "AuthEnable" or "AuthDisable" or "UserAdd" or "UserDelete" or "UserChangePassword")
            _tokens.Clear();
        // A leader drops a change of the membership until it has applied the one before.
        if (call.Descriptor.Service.Name == "Cluster")
            await SettleAsync();
        return response;
    }

    public async Task<T> AskAsync<T>(Side side, string method, IMessage request) =>
        (await SendAsync(side, new Call(Call.Root, method, request))).Single<T>();

    public async Task RestartAsync(Restart restart)
    {
        if (restart.Side == Side.Go && _go.Release.Minor == 4)
            await SaveGosPositionAsync();
        await SettleAsync();
        Disconnect();
        await Task.Run(() =>
        {
            if (restart.Kills)
                this[restart.Side].Kill();
            else
                this[restart.Side].Stop();
            this[restart.Side].Start();
        });
        await SettleAsync();
    }

    /// <summary>Compares every bucket of the two members.</summary>
    public async Task<IReadOnlyList<Difference>> CompareAsync()
    {
        await SettleAsync();
        using BoltDatabase ourFile = await CopyAsync(Side.Ours), goFile = await CopyAsync(Side.Go);
        using BoltReadTransaction ours = ourFile.BeginRead(), theirs = goFile.BeginRead();
        bool hasOwnSalts = _go.Release.Minor == 4;
        IReadOnlyList<Difference> small = SmallBuckets.Read(ours, hasOwnSalts).Compare(SmallBuckets.Read(theirs, hasOwnSalts));
        return new KeyComparison(ours, theirs, CancellationToken.None).Run() is { } keys ? [keys, .. small] : small;
    }

    /// <summary>Waits until both members have applied everything. The list of alarms goes through the log, also under an alarm.</summary>
    public async Task SettleAsync()
    {
        foreach (Side side in Enum.GetValues<Side>())
            await AskAsync<AlarmResponse>(side, "Alarm", new AlarmRequest());
    }

    public void Dispose()
    {
        Disconnect();
        _cluster.Dispose();
        _pki?.Dispose();
        _folder.Dispose();
    }

    private static bool IsFatal(string line) =>
        line.Contains("panic", StringComparison.Ordinal) || line.Contains("\"fatal\"", StringComparison.Ordinal);

    /// <summary>Go's 3.4 would apply its last entries again, see <see cref="Restart34Tests"/>. A put could meet an alarm.</summary>
    private async Task SaveGosPositionAsync()
    {
        await AskAsync<IMessage>(Side.Go, "RoleAdd", new AuthRoleAddRequest { Name = "restart" });
        await AskAsync<IMessage>(Side.Go, "RoleDelete", new AuthRoleDeleteRequest { Role = "restart" });
        (await CopyAsync(Side.Go)).Dispose(); // A snapshot commits the database.
    }

    private async Task<BoltDatabase> CopyAsync(Side side)
    {
        Response snapshot = await SendAsync(side, new Call(Call.Root, "Snapshot", new SnapshotRequest()));
        Assert.True(snapshot.IsOk, snapshot.Error);
        string path = _folder.Combine($"{side}.db");
        await using (FileStream file = File.Create(path))
        {
            foreach (SnapshotResponse part in snapshot.Messages.Cast<SnapshotResponse>())
                await file.WriteAsync(part.Blob.Memory);
        }
        return BoltDatabase.Open(RealFileSystem.Instance, path, new BoltOptions { ReadOnly = true, InitialMapBytes = 0 });
    }

    /// <returns>Null if the user cannot log in, and so calls without credentials.</returns>
    private async Task<string?> TokenOfAsync(Side side, string user)
    {
        if (_tokens.TryGetValue((side, user), out string? token) || _pki is not null || user.Length == 0)
            return token;
        // The read waits for this member to apply what was sent through the other one.
        await ClientOf(side, user).SendAsync(new Call("", "Range", new RangeRequest { Key = ByteString.CopyFromUtf8("x") }));
        foreach (string password in s_passwords)
        {
            var login = new Call("", "Authenticate", new AuthenticateRequest { Name = user, Password = password });
            token ??= (await ClientOf(side, user).SendAsync(login)).Messages.Cast<AuthenticateResponse>().FirstOrDefault()?.Token;
        }
        return _tokens[(side, user)] = token;
    }

    private RawClient ClientOf(Side side, string user) => _clients.GetValueOrDefault((side, user)) ?? (_clients[(side, user)] =
        new RawClient(this[side].Endpoint, _pki?.Issue(user.Length > 0 ? user : "stranger", [TestPki.ClientAuth]).Load()));

    private void Disconnect()
    {
        foreach (RawClient client in _clients.Values)
            client.Dispose();
        _clients.Clear();
        _tokens.Clear();
    }
}
