using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Etcd.Enrollment.Access;
using Etcd.Enrollment.Joining;
using Etcd.Enrollment.Renewing;
using Etcd.Pki.Managed;
using Etcd.Protocol.Certificates;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Cluster;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;
using Etcd.Store.Apply;
using Google.Protobuf;

namespace Etcd.Simulation.Managed;

/// <summary>A program with a certificate from <c>etcdctl client add</c>. It connects again and again, and renews when that is due and at
/// random. The first one reads its CAs only once, as Go's client does. The second one sometimes gets a new key, and root revokes the old.
/// </summary>
internal sealed class CertifiedClient
{
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(100), s_longest = TimeSpan.FromSeconds(1);

    private readonly World _world;
    private readonly ManagedCluster _cluster;
    private readonly SimRandom _chance;
    private readonly SimProcess _process;
    private readonly int _number;
    private readonly SimRandom _rekeying;
    private readonly List<X509Certificate2> _revoked = [];
    private string _csr, _certificate = "", _trusted = "";
    private ulong _listedAt;

    public CertifiedClient(int number, World world, ManagedCluster cluster)
    {
        (_number, _world, _cluster) = (number, world, cluster);
        string name = world.Former is null ? $"app{number}" : $"new-app{number}";
        (_chance, _process) = (SimRandom.For(world.Plan.Seed, name), world.NewClientProcess(name));
        (_rekeying, _csr) = (SimRandom.For(world.Plan.Seed, $"{name} keys"), NewRequest());
        var address = new IPEndPoint(IPAddress.Parse($"198.51.100.{number}"), 50_000);
        Caller = new Caller(name, address, () => (_certificate, _trusted), () => IsValid, () => _listedAt);
        _process.Soon("certified client", () => _ = RunAsync());
    }

    public Caller Caller { get; }

    public X509Certificate2 Certificate => _cluster.Handshakes.Parse(_certificate)[0];

    /// <summary>A backup may be older than its present key.</summary>
    public bool HasChangedKey { get; private set; }

    /// <summary>The last certificate of each key whose revocation was acknowledged.</summary>
    public IReadOnlyList<X509Certificate2> Revoked => _revoked;

    private bool IsValid => _certificate.Length > 0 && _world.TimeOfDay <= Certificate.End();

    private async Task RunAsync()
    {
        while (!_cluster.IsOver)
        {
            await _world.PauseAsync(_process, _chance.Between(s_shortest, s_longest));
            SimMember target = _world.PickMember(_chance);
            if (!IsValid)
                Store(await _cluster.CallAsync(_process, AddAsync));
            else if (_number == 1 && !_world.LoadIsOver && _rekeying.Chance(500))
                await ChangeKeyAsync();
            else if (_world.TimeOfDay >= RenewalTime.Of(Certificate) || _chance.Chance(3000))
                Store(await _cluster.Handshakes.CallAsync(_process, Caller, target, RenewAsync));
            else
                await _cluster.Handshakes.CallAsync(_process, Caller, target, (_, shown) => StayAsync(target, shown));
        }
    }

    private static string NewRequest()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=client", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
    }

    /// <summary>Both steps are repeated until they succeed, because a rotation waits for every key on the list.</summary>
    private async Task ChangeKeyAsync()
    {
        X509Certificate2 old = Certificate;
        (_csr, HasChangedKey) = (NewRequest(), true);
        Store(await RepeatAsync(AddAsync));
        if (await RepeatAsync(RevokeAsync) is null)
            return;
        _revoked.Add(old);
        _world.Reached.Add("key of a client revoked");

        async Task<RevokeRequest> RevokeAsync(ManagedLife life, X509Certificate2 root)
        {
            var request = new RevokeRequest { Name = Caller.Name, Key = IssuedList.NameOf(old.PublicKey) };
            await life.Managed.Services.Keys.RevokeAsync(request, ManagedCluster.AskerOf(life, root), CancellationToken.None);
            return request;
        }
    }

    private async Task<T?> RepeatAsync<T>(Func<ManagedLife, X509Certificate2, Task<T>> call)
        where T : class
    {
        while (!_cluster.IsOver)
        {
            if (await _cluster.CallAsync(_process, call) is { } response)
                return response;
            await _world.PauseAsync(_process, s_shortest);
        }
        return null;
    }

    private void Store(CertificateResponse? issued)
    {
        if (issued is null)
            return;
        _trusted = _number == 0 && IsValid ? _trusted : issued.Trusted;
        _certificate = issued.Certificate;
        _world.Note(_process, $"has a certificate of {Certificate.Issuer} until {Certificate.End():T}");
    }

    /// <summary>Each step may have been taken by an earlier attempt.</summary>
    private async Task<CertificateResponse> AddAsync(ManagedLife life, X509Certificate2 root)
    {
        string name = Caller.Name, role = new ClientRole(name, "0123456789abcdef").Name;
        if (_world.Former is not null)
        {
            await life.Member.ReadBarrierAsync(CancellationToken.None);
            await RootAccount.CreateAsync(life.Member, password: "", CancellationToken.None); // A restore may go back to before it.
            await ProposeAsync(RequestKind.AuthUserDelete, new AuthUserDeleteRequest { Name = $"app{_number}" });
        }
        await ProposeAsync(RequestKind.AuthRoleAdd, new AuthRoleAddRequest { Name = role });
        await ProposeAsync(RequestKind.AuthUserAdd, new AuthUserAddRequest { Name = name, Options = new() { NoPassword = true } });
        await ProposeAsync(RequestKind.AuthUserGrantRole, new AuthUserGrantRoleRequest { User = name, Role = role });
        Asker asker = ManagedCluster.AskerOf(life, root);
        CertificateResponse issued =
            await life.Managed.Services.Clients.IssueAsync(new IssueRequest { Name = name, Csr = _csr }, asker, Caller.Address, default);
        _listedAt = Math.Max(_listedAt, life.Member.AppliedIndex);
        return issued;

        async Task ProposeAsync(RequestKind kind, IMessage request) =>
            await life.Member.ProposeAsync(kind, request.ToByteArray(), _world.Caller, CancellationToken.None);
    }

    private Task<CertificateResponse> RenewAsync(ManagedLife life, X509Certificate2 shown) =>
        life.Managed.Services.Clients.RenewAsync(shown, CancellationToken.None);

    private async Task<X509Certificate2> StayAsync(SimMember target, X509Certificate2 shown)
    {
        await _world.PauseAsync(target.Process!, _chance.Between(s_shortest, s_longest));
        return shown;
    }
}
