using System.Reflection;
using Etcd.Api;
using Etcd.Server;
using Etcd.Simulation.Runs;
using Etcd.Simulation.Scheduling;

namespace Etcd.Simulation.Tests;

/// <summary>A new setting fails here until <see cref="DrawnSettings"/> draws it, or it is listed with a reason.</summary>
public sealed class SettingsTests
{
    [Fact]
    public void MemberSettings_AreDrawnOrExcused() => AssertConstantOnly(
        DrawMembers(),
        ("the machine decides them", "Name DataDirectory PeerUrls ClientUrls InitialCluster InitialClusterToken JoinExisting Executor"),
        ("World draws it for each machine", "WalDirectory"),
        ("the plan decides them for the cluster", "Archive Autopilot Audit Keys ForceNewCluster"),
        ("the deployment decides them", "AssignedId Advice DiscardsUnusedLog HasServed MovedFrom FindCertificateFailure ResealKeys"),
        ("they need what is not simulated", "ClusterDiscovery ReadCpuLimit KeyProtection LeaseClock"),
        ("they give up a promise that is checked", "UnsafeNoFsync StrictReconfigCheck"),
        ("they change only messages or costs", "WarningApplyDuration ClientToolFlags BcryptCost"),
        ("it only rejects requests before they are proposed", "IsV2Explicit"),
        ("it acts every five minutes, and a run is shorter", "AutoCompactionRevisions"));

    [Fact]
    public void DatabaseSettings_AreDrawnOrExcused() => AssertConstantOnly(
        [.. DrawMembers().Select(static (member, seed) => DrawnSettings.WithQuota(member, new SimRandom((ulong)seed)).Backend)],
        ("the member sets them", "MaxPendingBytes Keys ChecksumPath Damaged Observer"),
        ("a simulated thread cannot wait", "MaxPendingOperations"));

    [Fact]
    public void ApiSettings_AreDrawnOrExcused() => AssertConstantOnly<ApiOptions>(
        [.. Enumerable.Range(0, 100).Select(static seed => DrawnSettings.ForApi(new SimRandom((ulong)seed)))],
        ("HTTP is not simulated", "HostWhitelist OwnHostNames CorsOrigins EnableV2 IsV2Explicit EnableGateway EnableProfiles HttpUrls "
            + "ElectionTimeout"),
        ("ManagedCluster calls these below the API", "Inviter Certificates WhyCertificateEnded"),
        ("they change only messages", "SlowRead Log CommandLine AddHostFacts Forecast"));

    private static MemberOptions[] DrawMembers()
    {
        var given = new MemberOptions();
        return [.. Enumerable.Range(0, 100).Select(i => DrawnSettings.ForMember(given, RunPlan.For((ulong)i), new SimRandom((ulong)i)))];
    }

    private static void AssertConstantOnly<T>(T[] drawn, params (string Reason, string Names)[] excused)
    {
        IEnumerable<PropertyInfo> constant = typeof(T).GetProperties()
            .Where(setting => setting.CanWrite && drawn.DistinctBy(options => Comparable(setting.GetValue(options))).Count() == 1);
        Assert.Equal(excused.SelectMany(static each => each.Names.Split(' ')).Order(), constant.Select(static each => each.Name).Order());

        static object? Comparable(object? value) => value is IEnumerable<string> list ? string.Join(',', list) : value;
    }
}
