using Etcd.App.Commands.Secret;
using Etcd.Cli;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using static Etcd.Cli.OptionFlags<Etcd.Enrollment.Joining.MemberPlan>;

namespace Etcd.App.Commands.Setup;

/// <summary>The flags with which <c>etcd init</c> and <c>etcd join</c> describe the member.</summary>
internal static class PlanFlags
{
    public const string IfNeeded = "if-needed";

    private static readonly OptionFlag<MemberPlan>[] s_common =
    [
        Text("name", "", "name of the member", static (o, v) => o.Name = v),
        Text("address", "", "IP address or host name at which members and clients reach it", static (o, v) => o.Address = v),
        List("other-names", "", "further addresses and host names for its server certificate", static (o, v) => o.OtherNames = v),
        Number("client-port", "int", 2379, "port for clients", static (o, v) => o.ClientPort = v),
        Number("peer-port", "int", 2380, "port for the other members", static (o, v) => o.PeerPort = v),
        Text(SharedMetricsUrls.Flag, "", "serve metrics and health there, without a certificate; new members do so at their own address",
            static (o, v) => o.Settings[SharedMetricsUrls.Flag] = v),
        Text("dir", "", "put all files and the data below this folder, and leave the service alone", static (o, v) => o.Directory = v),
        Text("data-dir", "", "keep the data there (default /var/lib/etcd/default, or DIR/data)", static (o, v) => o.DataDirectory = v),
        Duration(
            "certificate-lifetime", "", "how long certificates are valid (default 2160h, or that of the cluster)",
            static (o, v) => o.Settings["certificate-lifetime"] = GoDuration.Format(v)),
        KeyFlag(SharedSettings.Key, "encrypt the data with the key in file:PATH, vault:MOUNT/KEY or pkcs11:URI"),
        Bool(SharedSettings.SealKeys, SetupKeys.SealUsage, static (o, v) => o.Settings[SharedSettings.SealKeys] = v ? "true" : "false"),
    ];

    private static readonly OptionFlag<MemberPlan>[] s_initOnly =
    [
        Text(SharedSettings.ClusterName, "", "name that the console shows for the cluster, such as production",
            static (o, v) => o.Settings[SharedSettings.ClusterName] = v),
        Text(SharedSettings.ArchiveUrl, "", "back up every write to a bucket (s3://, azblob://, gs://) or file:///SHARED/FOLDER",
            static (o, v) => o.Settings[SharedSettings.ArchiveUrl] = v),
        KeyFlag(SharedSettings.RecoveryKey, "file:PATH of an RSA public key whose private key can decrypt everything"),
    ];

    public static Flag[] OfJoin(MemberPlan plan) => [.. s_common.Select(flag => flag.Create(plan)), TpmSecrets.NewFlag(), IfNeededFlag()];

    public static Flag[] OfInit(MemberPlan plan) => [.. OfJoin(plan), .. s_initOnly.Select(flag => flag.Create(plan))];

    /// <summary>What the server would reject at its start is rejected before anything is written.</summary>
    public static void Check(MemberPlan plan, CommandRun run)
    {
        run.RejectEmpty("dir");
        var options = new ServerOptions();
        foreach ((string flag, string value) in plan.Settings)
        {
            if (FlagTable.Find(flag)!.Set(options, value) is { } mistake && flag == SharedMetricsUrls.Flag && value.Length > 0)
                throw new UsageException($"invalid --{flag}: {mistake}");
        }
        if ((CertificateFlags.CheckLifetime(options) ?? ArchiveFlags.Check(options, [])) is { } problem)
            throw new UsageException(problem);
    }

    private static Flag IfNeededFlag() =>
        Flag.Bool(IfNeeded, value: false, "succeed without a change if this machine is already the member that the flags describe");

    /// <summary>The member will start in another working directory.</summary>
    private static OptionFlag<MemberPlan> KeyFlag(string flag, string usage) =>
        Text(flag, "", usage, (o, v) => o.Settings[flag] = KeySources.WithAbsolutePaths(v));
}
