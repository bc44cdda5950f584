using System.Text.RegularExpressions;
using Etcd.Client;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>Three members of <c>etcd init</c> and <c>etcd join</c>, which turn on TLS, authentication and the audit log.</summary>
internal sealed partial class Cluster(TempDirectory folder, Shell shell) : ProcessCluster<Member>(folder)
{
    /// <summary>In place of 90 days, which makes twelve minutes a year.</summary>
    private const string CertificateLifetime = "3m";

    public static string ArchiveUrl { get; } = RealS3.Url("etcd");

    public async Task CreateAsync(string encryptionKey)
    {
        Members.AddRange([new(shell, "a", "127.0.0.11"), new(shell, "b", "127.0.0.12"), new(shell, "c", "127.0.0.13")]);
        await shell.RunAsync("openssl genpkey -quiet -algorithm RSA -pkeyopt rsa_keygen_bits:4096 -out recovery.pem");
        await shell.RunAsync("openssl pkey -in recovery.pem -pubout -out recovery-public.pem");
        await SetUpAsync(
            $"--certificate-lifetime {CertificateLifetime} --archive-url {ArchiveUrl} --encryption-key '{encryptionKey}' "
                + $"--encryption-recovery-key file:{shell.PathOf("recovery-public.pem")}");
    }

    public async Task SetUpAsync(string flagsOfInit)
    {
        await Members[0].SetUpAsync("init", flagsOfInit);
        foreach (Member member in Members.Skip(1))
            await JoinAsync(member, await RunAsync($"etcdctl member invite {member.Name}"));
    }

    /// <param name="invitation">What <c>member invite</c> or <c>member replace</c> has printed.</param>
    public static Task JoinAsync(Member member, string invitation) => member.SetUpAsync("join", Token().Match(invitation).Value);

    /// <summary>As root on the first machine.</summary>
    public Task<string> RunAsync(string command) => shell.RunAsync(Members[0].AsRoot(command));

    /// <inheritdoc cref="Shell.RepeatAsync"/>
    public Task RepeatAsync(string command, Func<ToolResult, bool>? until = null) => shell.RepeatAsync(Members[0].AsRoot(command), until);

    public async Task WaitUntilHealthyAsync()
    {
        foreach (Member member in Members)
            member.LastRun.MustRun($"{member.Name} has exited");
        await RepeatAsync("etcdctl doctor");
    }

    public async Task<Member> WaitForLeaderAsync() => (await Wait.ForAsync(LeaderAsync, static leader => leader is not null))!;

    public override EtcdClient Connect(Member member, TimeSpan requestTimeout) => new(
        new EtcdClientOptions { Endpoints = [member.ClientUrl], RequestTimeout = requestTimeout }
            .UseTls(member.PathOf("client/ca.pem"), member.PathOf("client/client.pem"), member.PathOf("client/client-key.pem")));

    public override void Dispose()
    {
        SaveLogs(Folder.Path);
        base.Dispose();
    }

    [GeneratedRegex("etcd1-[A-Za-z0-9_-]+")]
    private static partial Regex Token();
}
