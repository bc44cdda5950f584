using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Kubernetes;
using Etcd.Server.Boot;

namespace Etcd.App.Bitnami;

/// <summary>Turns what Bitnami's charts give a pod into the settings of a member with <c>--statefulset</c>. A container
/// outside those charts gets the settings of an ordinary member.</summary>
internal static class BitnamiServer
{
    /// <summary>The charts' value <c>configuration</c> writes etcd.conf.yml beside it, which their images of etcd 3.5 ignore.</summary>
    private const string DefaultConfigFile = "/opt/bitnami/etcd/conf/etcd.yaml";

    /// <exception cref="BootException">The variables contradict each other, or a file of theirs cannot be read.</exception>
    public static ParsedCommandLine Parse(IReadOnlyList<string> flags, BitnamiVariables variables)
    {
        Dictionary<string, string> environment = variables.ForServer;
        string configFile = variables.Or("ETCD_CONF_FILE", DefaultConfigFile);
        if (File.Exists(configFile))
            environment.TryAdd("ETCD_CONFIG_FILE", configFile);
        bool isPod = IsPod(variables);
        if (!isPod)
            AddImageDefaults(environment);
        ParsedCommandLine parsed = CommandLine.Parse(flags, environment);
        if (parsed is not { Failure: null, ShowHelp: false, ShowVersion: false, Options: var options })
            return parsed;
        (options.Pod.IsOn, options.Pod.RootPassword, options.Pod.RestoreFrom) = (isPod, variables.RootPassword, FindSnapshot(variables));
        if (options.Pod.RootPassword.Length == 0 && !variables.IsOn("ALLOW_NONE_AUTHENTICATION"))
        {
            throw new BootException(
                "there is no password for root, and ALLOW_NONE_AUTHENTICATION is not yes",
                isPod ? "set auth.rbac.create or auth.rbac.allowNoneAuthentication in the chart's values"
                    : "set ETCD_ROOT_PASSWORD, or ALLOW_NONE_AUTHENTICATION=yes");
        }
        if (!isPod)
        {
            return options.Pod.RestoreFrom.Length == 0 ? parsed : throw new BootException(
                "ETCD_START_FROM_SNAPSHOT and ETCD_DISASTER_RECOVERY work only under Bitnami's charts",
                "remove them; to start from a snapshot, restore it into the volume first (docs/recover/backup.md)");
        }
        // For one replica the charts list no pods, and the default is right.
        options.Pod.ListsPods = true;
        if (StatefulSet.Split(options.Member.Name) is { Ordinal: var ordinal }
            && ordinal >= options.Member.InitialCluster.Split(',').Length)
        {
            throw new BootException(
                $"{options.Member.Name} is beyond the pods in ETCD_INITIAL_CLUSTER",
                "change replicaCount with helm upgrade, not with kubectl scale");
        }
        if (PodFlags.Check(options) is not { } problem)
            return parsed;
        string fix = options.ConfigFile.Length == 0 ? ""
            : $". {options.ConfigFile} replaces all of the chart's variables: move its settings to extraEnvVars, or for one replica, "
                + $"give it \"name: {variables["ETCD_NAME"]}\", data-dir and the URLs";
        return parsed with { Failure = problem + fix, ExitCode = 1 };
    }

    /// <summary>The charts that set this variable say so from their first upgrade on.</summary>
    public static bool HasClusterBegun(BitnamiVariables variables) => variables["ETCD_INITIAL_CLUSTER_STATE"] == "existing";

    /// <summary>Whether a chart runs the container, or its cluster is named like the pods of a StatefulSet, from NAME-0 on.</summary>
    private static bool IsPod(BitnamiVariables variables) => variables.IsOn("ETCD_ON_K8S")
        || (StatefulSet.Split(variables["ETCD_NAME"]) is var (set, ordinal)
            && (ordinal == 0 || variables["ETCD_INITIAL_CLUSTER"].Contains($"{set}-0=", StringComparison.Ordinal)));

    /// <summary>Compose files rely on these defaults of Bitnami's image. The charts set all three.</summary>
    private static void AddImageDefaults(Dictionary<string, string> environment)
    {
        environment.TryAdd("ETCD_DATA_DIR", "/bitnami/etcd/data");
        environment.TryAdd("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379");
        environment.TryAdd("ETCD_ADVERTISE_CLIENT_URLS", "http://127.0.0.1:2379");
    }

    /// <summary>After a loss, the cluster's own snapshots are newer than the one that it began with. That one lacks every
    /// later write, so it is only for a new cluster.</summary>
    /// <returns>Empty for none.</returns>
    private static string FindSnapshot(BitnamiVariables variables) =>
        variables.IsOn("ETCD_DISASTER_RECOVERY") && new SnapshotFolder(variables).List() is [.., var newest] ? newest
        : variables.IsOn("ETCD_START_FROM_SNAPSHOT") && !HasClusterBegun(variables)
            ? Path.Combine(variables.Or("ETCD_INIT_SNAPSHOTS_DIR", "/init-snapshot"), variables["ETCD_INIT_SNAPSHOT_FILENAME"])
        : "";
}
