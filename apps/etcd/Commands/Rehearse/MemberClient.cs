using System.Security.Cryptography;
using Etcd.Cli;
using Etcd.Client;
using Etcd.Doctor.Facts;
using Etcd.Doctor.Moving;
using Etcd.Doctor.Reading;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcd.Server.Boot;

namespace Etcd.App.Commands.Rehearse;

/// <summary>All that a rehearsal asks of the running member: its status, doctor's facts, and snapshots.</summary>
internal sealed class MemberClient : IDisposable
{
    public const string CredentialsFix =
        "a snapshot needs the role root: give --user with the right password, or --cert and --key, as for etcdctl";

    private const string Endpoint = "endpoint", SkipsVerification = "insecure-skip-tls-verify";

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    private readonly EtcdClientOptions _options;
    private readonly EtcdClient _client;

    private MemberClient(EtcdClientOptions options) => (_options, _client) = (options, new EtcdClient(options));

    public StatusResponse Status { get; private set; } = new();

    public static Flag[] Flags() =>
    [
        Flag.Text(Endpoint, "", "the member's client URL (default: from its settings)"),
        Flag.Text("cacert", "", "verify the member with this CA (default: ETCDCTL_CACERT, or the member's trusted CA)"),
        Flag.Text("cert", "", "the client certificate (default: ETCDCTL_CERT, or the member's own)"),
        Flag.Text("key", "", "its key (default: ETCDCTL_KEY, or the member's own)"),
        Flag.Text("key-password-file", "", "the password of that key, if it is encrypted (default: ETCDCTL_KEY_PASSWORD_FILE)"),
        Flag.Text("user", "", "a user with the role root (default: ETCDCTL_USER); its password is in ETCDCTL_PASSWORD"),
        Flag.Bool(SkipsVerification, value: false, "do not verify the member's certificate, as with --auto-tls"),
    ];

    /// <summary>Tries the member's URLs until the owner of its log responds at one.</summary>
    /// <exception cref="BootException">It responds at none.</exception>
    public static async Task<MemberClient> ConnectAsync(RunningMember member, CommandRun run, CancellationToken cancellationToken)
    {
        run.RejectEmpty(Endpoint);
        IEnumerable<string> urls = run.Flags.IsChanged(Endpoint) ? [run.Flags.Text(Endpoint)]
            : member.Options.ListenClientUrls.Select(OnThisMachine).Union(member.Options.AdvertiseClientUrls.Select(OnThisMachine));
        List<string> failures = [];
        bool isDenied = false;
        foreach (string url in urls)
        {
            var client = new MemberClient(OptionsFor(url, member, run));
            try
            {
                client.Status = await client._client.Maintenance.StatusAsync(url, cancellationToken);
                if ((client.Status.Header.MemberId, client.Status.Header.ClusterId) == (member.Identity.NodeId, member.Identity.ClusterId))
                    return client;
                failures.Add($"{url}: another member responds there");
            }
            catch (EtcdClientException failure)
            {
                failures.Add($"{url}: {failure.Cause}");
                isDenied |= failure.Is(EtcdError.AuthFailed) || failure.Is(EtcdError.UserEmpty) || failure.Is(EtcdError.PermissionDenied);
            }
            client.Dispose();
        }
        throw new BootException(
            $"cannot ask the member at {string.Join("; ", failures)}",
            isDenied ? CredentialsFix
            : "it must run, and a login needs a quorum. Otherwise give its URL with --endpoint, and --cacert, --cert, --key or --user "
                + "as for etcdctl");
    }

    /// <summary>What <c>etcdctl doctor --before-move</c> reports.</summary>
    /// <exception cref="BootException">The member runs this server.</exception>
    public async Task<MoveReport> AskDoctorAsync(ServerOptions settings, CancellationToken cancellationToken)
    {
        using var reader = new MemberReader(_options.Tls, s_limit, TimeProvider.System, null);
        var cluster = new ClusterSurvey(_client, reader, s_limit, TimeProvider.System);
        bool hasTls = _options.Tls is not null, logsIn = _options.Credentials is not null;
        ClusterFacts facts = await cluster.FindMembersAsync(_options.Endpoints, hasTls, cancellationToken);
        facts = await cluster.AddHttpAsync(facts, [.. settings.ListenClientHttpUrls.Select(OnThisMachine)], hasTls, cancellationToken);
        if (facts.Members.Any(member => member.Id == Status.Header.MemberId && member.IsOurs))
            throw new BootException("the member already runs this server", "rehearse on the machine of a member that runs Go's etcd");
        var survey = new SecuritySurvey(reader, _options.Tls, s_limit)
        {
            AskMember = (member, token) => _client.Maintenance.SecurityFactsAsync(member.Endpoint, token),
            AskAuthSwitch = async token => await AuthSwitch.IsOnAsync(facts, _client, isAnonymous: !hasTls && !logsIn, token)
                ?? (logsIn ? true : null),
            ProbesListeners = false,
        };
        return await MoveReport.Of(await survey.AskAsync(facts, cancellationToken)).WithAlarmsAsync(_client, cancellationToken);
    }

    public IAsyncEnumerable<SnapshotResponse> SnapshotAsync(CancellationToken cancellationToken) =>
        _client.Maintenance.SnapshotAsync(cancellationToken);

    public void Dispose() => _client.Dispose();

    private static string OnThisMachine(Uri url) =>
        url.Host is "0.0.0.0" or "[::]" ? $"{url.Scheme}://127.0.0.1:{url.Port}" : url.OriginalString.TrimEnd('/');

    private static EtcdClientOptions OptionsFor(string url, RunningMember member, CommandRun run)
    {
        string? Variable(string name) => run.Terminal.Environment.GetValueOrDefault(SettingsValue.VariableOf(name, "ETCDCTL_"));
        string? Setting(string name, string ofMember = "") =>
            new[] { run.Flags.Text(name), Variable(name), member.PathOf(ofMember) }.FirstOrDefault(static text => text?.Length > 0);

        EtcdCredentials? credentials = (Setting("user")?.Split(':', 2), Variable("password")) switch
        {
            (null, _) => null,
            ([var name, var password], _) => new(name, password),
            ([var name], { } password) => new(name, password),
            _ => throw new UsageException("--user needs the password in ETCDCTL_PASSWORD"),
        };
        var options = new EtcdClientOptions { Endpoints = [url], Credentials = credentials, RequestTimeout = s_limit };
        TransportSecurity own = member.Options.ClientTls;
        if (url.Split(':')[0] is "http" or "unix" || own is { Settings.CertFile: "", AutoTls: false })
            return options;
        try
        {
            options = (options with { KeyPasswordFile = Setting("key-password-file") })
                .UseTls(Setting("cacert", own.Settings.TrustedCaFile), Setting("cert", own.Settings.CertFile),
                    Setting("key", own.Settings.KeyFile));
        }
        catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
        {
            throw new BootException(unusable.Message, "check --cacert, --cert, --key and --key-password-file", cause: unusable);
        }
        if (run.Flags.IsOn(SkipsVerification))
            options.Tls!.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
        return options;
    }
}
