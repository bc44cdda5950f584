using Etcd.Cli;
using Etcd.Cryptography;
using Etcd.Encryption.Sources;
using Etcd.Enrollment.Joining;
using Etcd.Foundation;
using Etcd.Hosting.Configuration;
using Etcd.Hosting.Configuration.FlagTables;
using Etcd.Server.Boot;
using static Etcd.Cli.OptionFlags<Etcd.Enrollment.Joining.MemberPlan>;

namespace Etcd.Hosting.Joining;

/// <summary><c>etcd init</c> and <c>etcd join</c>: their flags and their help.</summary>
internal static class SetupCommand
{
    private const string InitHelp = """
        Creates a cluster with this machine as its first member: CAs for peers and for clients, certificates, settings, and a certificate
        for root. Authentication is on from the first start. Without --dir it prepares the packaged service, in /etc/etcd.
        """;

    private const string JoinHelp = """
        Adds this machine to a cluster that `etcd init` has created. TOKEN comes from `etcdctl member invite NAME`. The member starts as a
        learner, and is promoted when it has caught up. Without --dir it prepares the packaged service, in /etc/etcd.
        """;

    private static readonly OptionFlag<MemberPlan>[] s_common =
    [
        Text("name", "", "name of the member", static (o, v) => o.Name = v),
        Text("address", "", "IP address or host name at which members and clients reach it", static (o, v) => o.Address = v),
        List("other-names", "", "further addresses and host names for its server certificate", static (o, v) => o.OtherNames = v),
        Number("client-port", "int", 2379, "port for clients", static (o, v) => o.ClientPort = v),
        Number("peer-port", "int", 2380, "port for the other members", static (o, v) => o.PeerPort = v),
        Text("dir", "", "put all files and the data below this folder, and leave the service alone", static (o, v) => o.Directory = v),
        Text("data-dir", "", "keep the data there (default /var/lib/etcd/default, or DIR/data)", static (o, v) => o.DataDirectory = v),
        Duration(
            "certificate-lifetime", "", "how long certificates are valid (default 2160h, or that of the cluster)",
            static (o, v) => o.Settings["certificate-lifetime"] = GoDuration.Format(v)),
    ];

    private static readonly OptionFlag<MemberPlan>[] s_initOnly =
    [
        Text("archive-url", "", "back up every write to s3://BUCKET/PREFIX or file:///SHARED/FOLDER",
            static (o, v) => o.Settings["archive-url"] = v),
        KeyFlag("encryption-key", "encrypt the data with the key in file:PATH, vault:MOUNT/KEY or pkcs11:URI"),
        KeyFlag("encryption-recovery-key", "file:PATH of an RSA public key whose private key can decrypt everything"),
    ];

    /// <param name="arguments">From <c>init</c> or <c>join</c> on.</param>
    /// <exception cref="BootException">Nothing usable was set up.</exception>
    public static async Task RunAsync(string[] arguments, TextWriter output, TextWriter notes, CancellationToken cancellationToken)
    {
        bool isInit = arguments[0] == "init";
        var plan = new MemberPlan();
        var command = new Command<CommandRun>
        {
            Use = isInit ? "init --name NAME --address ADDRESS [flags]" : "join --name NAME --address ADDRESS [flags] TOKEN",
            Short = isInit ? InitHelp : JoinHelp,
            Run = static _ => Task.CompletedTask,
        };
        command.With([.. s_common.Concat(isInit ? s_initOnly : []).Select(flag => flag.Create(plan))]);
        new Command<CommandRun> { Use = "etcd", Short = "" }.Add(command);
        FlagSet given = command.AllFlags();
        string seeHelp = $"see '{command.Path} --help'";
        try
        {
            given.Parse(arguments[1..]);
        }
        catch (HelpRequestedException)
        {
            await output.WriteAsync($"{command.Short}\n\n{Cli.HelpText.Usage(command)}");
            return;
        }
        catch (UsageException problem)
        {
            throw new BootException(problem.Message, seeHelp);
        }
        // The words are not shown: one may be a token.
        string? token = PastedToken.From(given.Arguments);
        if (isInit ? given.Arguments.Count > 0 : token is null)
        {
            throw isInit
                ? new BootException("etcd init takes only flags", $"to use a token, run etcd join; {seeHelp}")
                : new BootException("etcd join takes one token", "copy the last word that `etcdctl member invite NAME` prints");
        }
        Check(plan, given, seeHelp);
        var setup = new MemberSetup(plan, output, notes, TimeProvider.System);
        if (isInit)
            setup.Init();
        else
            await setup.JoinAsync(token!, cancellationToken);
    }

    /// <summary>The member will start in another working directory.</summary>
    private static OptionFlag<MemberPlan> KeyFlag(string flag, string usage) =>
        Text(flag, "", usage, (o, v) => o.Settings[flag] = KeySources.WithAbsolutePaths(v));

    /// <summary>What the server would reject at its start is rejected before anything is written.</summary>
    private static void Check(MemberPlan plan, FlagSet given, string seeHelp)
    {
        if (!OpenSslLibrary.IsPresent)
            throw new BootException(OpenSslLibrary.Problem, OpenSslLibrary.Cure);
        // As from an unset shell variable, which must not lead to the service.
        if (given.IsChanged("dir") && plan.Directory.Length == 0)
            throw new BootException("--dir is empty", "name a folder, or leave the flag out to set up the service");
        var options = new ServerOptions();
        foreach ((string flag, string value) in plan.Settings)
            FlagTable.Find(flag)!.Set(options, value);
        if ((CertificateFlags.CheckLifetime(options) ?? ArchiveFlags.Check(options, [])) is { } problem)
            throw new BootException(problem, seeHelp);
    }
}
