using System.Text;
using Etcd.Hosting.Configuration.FlagTables;

namespace Etcd.Hosting.Configuration;

/// <summary>Prints the usage from the flag table.</summary>
internal static class HelpText
{
    private const string Usage = """
        Usage:

          etcd [flags]
            Start an etcd server.

          etcd init --name <name> --address <address> [flags]
            Set up the first member of a secure cluster; with --from, bring one back from its backup.

          etcd join --name <name> --address <address> [flags]
            Set up a further member, with a token from `etcdctl member invite`.

          etcd adopt [flags]
            Let a member of an existing cluster manage its certificates, with the CA that it has.

          etcd check [flags]
            Try the key, the archive and the ports of a member before its start.

          etcd secret set|add|rebind ...
            Bind or change a secret of the packaged service, after a proof that the member starts with it.

          etcd rehearse [flags]
            Beside a running member of Go's etcd: try this server on a copy of its data, and compare the results.

          etcd discovery [flags]
            Run the service that the first members of a new cluster use to find each other (--discovery).

          etcd gateway start [flags]
            Pass TCP connections on to the members of a cluster.

          etcd grpc-proxy start [flags]
            Answer the v3 API, from the members of a cluster.

          etcd --config-file <file>
            Start a server with the settings of a YAML file. All other flags and environment variables are ignored.

          etcd --version
            Show the version of etcd.

          etcd -h | --help
            Show the help information about etcd.

        Every flag can also be set as an environment variable: --data-dir as ETCD_DATA_DIR. A flag wins over its variable.

        """;

    public static string Print()
    {
        var text = new StringBuilder(Usage);
        foreach (IGrouping<string, Setting> section in FlagTable.All.GroupBy(static f => f.Section))
        {
            text.Append('\n').Append(section.Key).Append(":\n");
            foreach (Setting flag in section)
            {
                text.Append("  --").Append(flag.Name).Append(" '").Append(flag.Default).Append("'\n    ").Append(flag.Help);
                if (flag.NoEffect is { } why)
                    text.Append(" No effect: ").Append(why).Append('.');
                text.Append('\n');
            }
        }
        return text.ToString();
    }
}
