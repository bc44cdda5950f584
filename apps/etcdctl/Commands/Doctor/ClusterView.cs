using System.Net.Security;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Reading;
using Etcdctl.Cli;
using Etcdctl.Globals;

namespace Etcdctl.Commands.Doctor;

/// <summary>What the commands that ask every member share: the connections, and how they print what members say.</summary>
internal sealed class ClusterView : IDisposable
{
    private readonly Invocation _invocation;
    private readonly ClusterSurvey _survey;

    /// <param name="wait">How long a member takes on purpose before it responds.</param>
    /// <param name="settings">Of a command that has read the global flags itself, and prints no report.</param>
    public ClusterView(Invocation invocation, TimeSpan wait = default, ClientSettings? settings = null)
    {
        _invocation = invocation;
        if (settings is null)
            invocation.RequireSimpleOrJson();
        Settings = settings ?? ClientSettings.From(invocation);
        Limit = Settings.CommandTimeout ?? TimeSpan.FromSeconds(5);
        Tls = Settings.Tls.Load();
        Client = (Settings with { CommandTimeout = Limit + wait }).Create(invocation.Terminal);
        Reader = new MemberReader(Tls, Limit, TimeProvider.System, ClientSettings.ProxyOf(invocation.Terminal))
        {
            RefreshesChecks = true,
            AskOverGrpc = async (endpoint, request, token) => await Client.Maintenance.MetricsAsync(endpoint, request, token),
        };
        _survey = new ClusterSurvey(Client, Reader, Limit, TimeProvider.System);
    }

    public ClientSettings Settings { get; }

    public TimeSpan Limit { get; }

    public SslClientAuthenticationOptions? Tls { get; }

    public EtcdClient Client { get; }

    public MemberReader Reader { get; }

    public bool HasCertificate => Settings.Tls.Cert.Length > 0;

    public bool IsAnonymous => !HasCertificate && Settings is { Credentials: null, AuthToken: null };

    public Task<ClusterFacts> AskAsync() => _survey.AskAsync(Settings.Endpoints, Tls is not null, _invocation.Interrupted);

    /// <summary>A wrong password ends the command here. Whatever else keeps the login from succeeding shows at each member.</summary>
    public async Task<ClusterFacts> FindMembersAsync()
    {
        try
        {
            if (Settings.Credentials is not null)
                await Client.AuthenticateAsync(_invocation.Interrupted);
        }
        catch (EtcdClientException failure)
        {
            if (failure.Is(Etcd.Protocol.Errors.EtcdError.AuthFailed))
                throw new ExitException(ExitCode.BadConnection, await Failure.DescribeAsync(failure, Settings, _invocation.Terminal));
        }
        return await _survey.FindMembersAsync(Settings.Endpoints, Tls is not null, _invocation.Interrupted);
    }

    public async Task<SecurityFacts> AskSecurityAsync(bool probesListeners = true, IReadOnlyList<string>? httpEndpoints = null)
    {
        ClusterFacts facts =
            await _survey.AddHttpAsync(await FindMembersAsync(), httpEndpoints ?? [], Tls is not null, _invocation.Interrupted);
        var survey = new SecuritySurvey(Reader, Tls, Limit, ClientSettings.ProxyOf(_invocation.Terminal))
        {
            AskMember = (member, token) => Client.Maintenance.SecurityFactsAsync(member.Endpoint, token),
            ProbesListeners = probesListeners,
            AskAuthSwitch = async token => Client.HasLoggedIn ? true : await AuthSwitch.IsOnAsync(facts, Client, IsAnonymous, token),
        };
        return await survey.AskAsync(facts, _invocation.Interrupted);
    }

    public void Dispose()
    {
        Reader.Dispose();
        Client.Dispose();
    }
}
