using Etcd.Cli;
using Etcdctl.V2.Cli;
using Etcdctl.V2.Commands;

namespace Etcdctl.V2;

/// <summary>The global flags and all commands of the v2 form, in the order of its help text.</summary>
internal static class V2Root
{
    public static V2Command Create() => new("etcdctl", "")
    {
        Flags =
        [
            Flag.Bool("debug", value: false, "output cURL commands which can be used to reproduce the request"),
            Flag.Bool("no-sync", value: false, "don't synchronize cluster information before sending request"),
            // The first word in such quotes stands for the value in the left column.
            Flag.Text("output", "simple", "output response in the given format (`simple`, `extended` or `json`)").AlsoCalled("o"),
            Flag.Text("discovery-srv", "", "domain name to query for SRV records describing cluster endpoints").AlsoCalled("D"),
            Flag.Bool("insecure-discovery", value: false, "accept insecure SRV records describing cluster endpoints"),
            Flag.Text("peers", "", "DEPRECATED - \"--endpoints\" should be used instead").AlsoCalled("C"),
            Flag.Text("endpoint", "", "DEPRECATED - \"--endpoints\" should be used instead"),
            Flag.Text("endpoints", "", "a comma-delimited list of machine addresses in the cluster (default: \"http://127.0.0.1:2379,http://127.0.0.1:4001\")"),
            Flag.Text("cert-file", "", "identify HTTPS client using this SSL certificate file"),
            Flag.Text("key-file", "", "identify HTTPS client using this SSL key file"),
            Flag.Text("key-password-file", "", "file with the passwords of encrypted key files, one on each line"),
            Flag.Text("ca-file", "", "verify certificates of HTTPS-enabled servers using this CA bundle"),
            Flag.Text("username", "", "provide username[:password] and prompt if password is not supplied.").AlsoCalled("u"),
            Flag.Duration("timeout", TimeSpan.FromSeconds(2), "connection timeout per request"),
            Flag.Duration("total-timeout", TimeSpan.FromSeconds(5), "timeout for the command execution (except watch)"),
            V2HelpText.HelpFlag(),
            Flag.Bool("version", value: false, "print the version").AlsoCalled("v"),
        ],
        Children =
        [
            BackupCommand.Create(), HealthCommand.Create(), .. KeyCommands.All(), .. WatchCommands.All(),
            MemberCommands.Create(), UserCommands.Create(), RoleCommands.Create(), AuthCommands.Create(),
        ],
    };
}
