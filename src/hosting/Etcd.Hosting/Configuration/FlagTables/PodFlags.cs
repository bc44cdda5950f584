using Etcd.Hosting.Listening;
using Etcd.Kubernetes;
using static Etcd.Hosting.Configuration.FlagTables.FlagValues;

namespace Etcd.Hosting.Configuration.FlagTables;

/// <summary>A member that is a pod of a Kubernetes StatefulSet.</summary>
internal static class PodFlags
{
    private const string Clustering = FlagSections.Clustering;

    public static IReadOnlyList<Setting> All { get; } =
    [
        Bool("statefulset", Clustering, false,
            "This member is the pod that --name names. It founds, joins or rejoins the cluster of its StatefulSet by itself.",
            static (o, v) => o.Pod.IsOn = v) with { Since = Setting.OnlyHere },
        Text("statefulset-restore-from", Clustering, "",
            "With --statefulset: the archive URL or snapshot file from which the cluster is restored if no pod has data.",
            static (o, v) => o.Pod.RestoreFrom = v) with { Since = Setting.OnlyHere },
        Moment("at", "The time in that archive to restore, in RFC 3339. Without it, the newest moment."),
        Moment("rev", "The revision in that archive to restore, in place of a time."),
        Moment("timeline", "The timeline of that archive to restore, if several have that moment."),
        Moment("discard", "The number of the newest timeline in --archive-url, to restore another one and discard its writes."),
        Bool("statefulset-restore-copy", Clustering, false,
            "The restored cluster is a copy: it neither fences the cluster of the backup, nor writes to that cluster's archive.",
            static (o, v) => o.Pod.RestoresCopy = v) with { Since = Setting.OnlyHere },
        Bool("statefulset-separate-copy", Clustering, false,
            "With --statefulset: pods on copies of another StatefulSet's volumes become a cluster of their own. Otherwise they wait.",
            static (o, v) => o.Pod.SeparatesCopy = v) with { Since = Setting.OnlyHere },
        Urls("statefulset-password-urls", Clustering, "",
            "With --statefulset: URLs to listen on for applications that have a password and no certificate. They serve no administration.",
            static (o, v) => o.Pod.PasswordUrls = v) with { Since = Setting.OnlyHere },
    ];

    /// <returns>Why the server must not start, or null.</returns>
    public static string? Check(ServerOptions options)
    {
        if (options.Pod is { RestoreFrom.Length: 0, RestoreMoment.Count: > 0 })
            return $"--statefulset-restore-{options.Pod.RestoreMoment.Keys.First()} needs --statefulset-restore-from";
        if (CheckPasswordUrls(options) is { } problem)
            return $"--statefulset-password-urls {problem}";
        if (!options.Pod.IsOn)
            return options.Pod.RestoreFrom.Length > 0 ? "--statefulset-restore-from needs --statefulset" : null;
        options.Pod.ListsPods |= options.Explicit.Contains("initial-cluster");
        // A pod that joins would stay a learner.
        options.Member.Autopilot.PromotesLearners |= !options.Explicit.Contains("auto-promote-learners");
        return CheckNames(options) ?? CheckOthers(options);
    }

    /// <param name="flag">Of <c>etcd init --from</c>, which gets the value.</param>
    private static Setting Moment(string flag, string help)
    {
        return Text($"statefulset-restore-{flag}", Clustering, "", help, Keep) with { Since = Setting.OnlyHere };

        void Keep(ServerOptions options, string value)
        {
            if (value.Length > 0)
                options.Pod.RestoreMoment[flag] = value;
            else
                options.Pod.RestoreMoment.Remove(flag);
        }
    }

    private static string? CheckPasswordUrls(ServerOptions options) =>
        options.Pod.PasswordUrls.Count == 0 ? null
        : options is not { Pod.IsOn: true, ClientTls: { Settings.ClientCertAuth: true, Settings.CertFile.Length: > 0 } }
            ? "needs --statefulset, --client-cert-auth and a certificate; without them, use --listen-client-urls"
        : options.Pod.PasswordUrls.Any(static url => url.Scheme is not ("http" or "https") || ListenAddress.AddressOf(url) is null)
            ? "needs http or https URLs with an IP address, such as https://0.0.0.0:2382"
        : options.Pod.PasswordUrls.CountBy(ListenAddress.Of).Any(static address => address.Value > 1) ? "needs a port for each URL"
        : null;

    private static string? CheckNames(ServerOptions options)
    {
        string name = options.Member.Name;
        if (StatefulSet.Split(name) is null)
            return $"--statefulset needs the name of the pod, such as etcd-0, and --name is \"{name}\"";
        if (options.InitialAdvertisePeerUrls is not [{ Scheme: "http" or "https" } url])
            return "--statefulset needs exactly one http or https URL in --initial-advertise-peer-urls";
        if (!options.Pod.ListsPods)
        {
            return url.Host.StartsWith($"{name}.", StringComparison.Ordinal) ? null
                : $"--statefulset needs the pod's name in the headless service, {name}.SERVICE.NAMESPACE.svc, as the host of "
                    + "--initial-advertise-peer-urls";
        }
        var set = new StatefulSet(options.Member, kubernetes: null);
        string[] listed = options.Member.InitialCluster.Split(',', StringSplitOptions.TrimEntries);
        return listed.Contains($"{name}={options.Member.PeerUrls[0]}")
            && Enumerable.Range(0, listed.Length).All(pod => listed.Contains($"{set.PodName(pod)}={set.PeerUrlOf(pod)}"))
                ? null
                : $"with --statefulset, --initial-cluster must list each pod from {set.PodName(0)} on with one URL, and this one with that "
                    + "of --initial-advertise-peer-urls";
    }

    private static string? CheckOthers(ServerOptions options) => options switch
    {
        { Discovery.Ways: > 0 } or { Proxy.IsOn: true } => "--statefulset cannot be used with discovery or --proxy: remove one of the two",
        { Member.ForceNewCluster: true } =>
            "--force-new-cluster would make a cluster of each pod; use etcdutl recover on one volume instead",
        { CaDir.Length: > 0, Pod.Kubernetes: null } when options.Pod.ListsPods =>
            "with --statefulset, the CAs of --ca-dir come from a Secret, which pods do not read with --initial-cluster: remove that flag",
        { Pod.RestoreFrom.Length: > 0, Member.WalDirectory.Length: > 0 } => "--statefulset-restore-from cannot be used with --wal-dir",
        _ => null,
    };
}
