using System.Diagnostics;
using Etcd.TestKit;
using Etcd.TestKit.Processes;

namespace RoutineOperations;

/// <summary>A year of one cluster with every feature on, under a real kube-apiserver, MinIO and Vault.</summary>
[Collection(nameof(KubeApiServer))]
public sealed class YearTests(ITestOutputHelper output)
{
    /// <summary>A member that goes without warning fails the requests that it has accepted.</summary>
    private const int InFlight = Load.Clients;

    private const string KubeFiles = "--etcd-cafile=kube/ca.pem --etcd-certfile=kube/client.pem --etcd-keyfile=kube/client-key.pem";

    private readonly Report _report = new();

    [Fact(Explicit = true)]
    public async Task Cluster_AYearByTheManual_LosesNothingAndFailsOnlyRequestsInFlight()
    {
        RealTool.RequirePrivateNetwork();
        RealTool.Require("openssl", "openssl");
        KubeApiServer.RequireProgram();
        using var vaultFolder = new TempDirectory();
        using RealVault vault = await RealVault.StartAsync(vaultFolder);
        await using RealS3 minio = await RealS3.StartMinioAsync();
        var folder = new TempDirectory();
        try
        {
            await RunAsync(folder, minio, vault);
            Assert.True(_report.Faults.Count == 0, "more requests failed than an event allows");
        }
        catch
        {
            output.WriteLine(string.Join('\n', [.. _report.Faults, $"The logs and commands.log are kept in {folder.Path}."]));
            throw;
        }
        finally
        {
            // To the console, because the runner shows a test's output only if it fails.
            Console.WriteLine(_report.Table);
        }
        folder.Dispose();
    }

    private static (string Name, Func<Task> Happen, int MayFail)[] Calendar(PlannedWork work, Mishaps mishaps) =>
    [
        ("a snapshot is saved", work.SaveSnapshotAsync, 0),
        ("a drill on a spare machine", work.DrillAsync, 0),
        ("a delete is undone from the archive", mishaps.DeleteByAccidentAsync, 0),
        ("MinIO is away", mishaps.LoseMinioAsync, 0),
        ("Vault is sealed", mishaps.SealVaultAsync, 0),
        ("the encryption keys are rotated", work.RotateEncryptionKeysAsync, 0),
        ("compaction and defragmentation", work.DefragmentAsync, 0),
        ("the first certificates expire", work.OutliveFirstCertificatesAsync, 0),
        ("the CAs are rotated", work.RotateCasAsync, 0),
        ("a rolling restart", work.RestartMembersAsync, 0),
        ("the leader is killed", mishaps.KillLeaderAsync, InFlight),
        ("a disk is wiped, and the member rejoins", mishaps.WipeDiskAsync, InFlight),
        ("a page of the leader is damaged and repaired", mishaps.DamagePageAsync, InFlight),
        ("a machine is lost and replaced", mishaps.LoseMachineAsync, InFlight),
        // Planned, yet not free of failures: the removed member cannot finish the requests that it has accepted.
        ("a running member is removed, another joins", work.ExchangeMachineAsync, InFlight),
        ("the CAs are rotated again", work.RotateCasAsync, 0),
        ("the encryption keys are rotated again", work.RotateEncryptionKeysAsync, 0),
        ("another rolling restart", work.RestartMembersAsync, 0),
    ];

    private async Task RunAsync(TempDirectory folder, RealS3 minio, RealVault vault)
    {
        var variables = new Dictionary<string, string>(minio.Environment);
        (variables["VAULT_ADDR"], variables["VAULT_CACERT"]) = (vault.Address, vault.Authority);
        var shell = new Shell(folder.Path, variables);
        string key = await TransitKey.CreateAsync(vault, folder.Combine("vault-token"));
        using var cluster = new Cluster(folder, shell);
        await cluster.CreateAsync(key);
        await cluster.RunAsync("etcdctl client add kube --kubernetes");
        using KubeApiServer api =
            await KubeApiServer.StartAsync(shell, cluster.Members.Select(static one => one.ClientUrl), KubeFiles);
        var site = new Site(shell, cluster, api, minio, vault, key);
        var work = new PlannedWork(site);
        await using var renewals = new RenewalJob(shell);
        await api.WaitUntilReadyAsync();
        await cluster.WaitUntilHealthyAsync();

        var ledger = new Ledger();
        var end = new YearEnd(site, ledger);
        await using (Load load = await Load.StartAsync(api, ledger))
        {
            await load.WaitForProgressAsync();
            foreach ((string name, Func<Task> happen, int mayFail) in Calendar(work, new Mishaps(site)))
                await LiveThroughAsync(name, happen, mayFail, cluster, load);
            await load.StopClientsAsync();
            Assert.Empty(load.TakeTally().Failures);
            await end.CheckWatchAsync();
        }
        await end.CheckMembersAsync();
        await end.CheckAuditLogsAsync();
        await end.CheckArchiveAsync();
        await end.RestoreAsync();
        await end.CheckMembersAsync();
        await end.LoseEverythingAsync();
        await end.CheckMembersAsync();
    }

    private async Task LiveThroughAsync(string name, Func<Task> happen, int mayFail, Cluster cluster, Load load)
    {
        long started = Stopwatch.GetTimestamp();
        try
        {
            await happen();
            await cluster.WaitUntilHealthyAsync();
            await load.WaitForProgressAsync();
        }
        finally
        {
            _report.Add(name, Stopwatch.GetElapsedTime(started), load.TakeTally(), mayFail);
        }
    }
}
