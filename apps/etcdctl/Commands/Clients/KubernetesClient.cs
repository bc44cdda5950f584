using Etcd.Cli;
using Etcd.Client;
using Etcd.Foundation;
using Etcdctl.Cli;
using Google.Protobuf;

namespace Etcdctl.Commands.Clients;

/// <summary>What a kube-apiserver needs: its keys, and its flags.</summary>
/// <param name="Prefix">Its <c>--etcd-prefix</c>, without a slash at the end.</param>
internal sealed record KubernetesClient(string Prefix)
{
    private const string DefaultPrefix = "/registry";

    /// <summary>API servers agree on compactions through this key, whatever their prefix. Members let its writers compact.</summary>
    private const string CompactionKey = "compact_rev_key";

    public ByteString KeyPrefix => KvRequests.Bytes(Prefix + "/");

    public IEnumerable<KeyRange> Keys => [KeyRange.Prefix(KeyPrefix), KeyRange.One(CompactionKey)];

    /// <summary>Null without <c>--kubernetes</c>.</summary>
    public static KubernetesClient? From(FlagSet flags)
    {
        if (!flags.IsOn("kubernetes"))
            return null;
        if (flags.IsOn("read-only"))
            throw Invocation.BadArguments("an API server must write; leave out --read-only or --kubernetes");
        // The API server puts its prefix between single slashes, however it is written.
        return flags.Find("prefix")!.Values switch
        {
            [] => new(DefaultPrefix),
            [var one] when one.Split('/', StringSplitOptions.RemoveEmptyEntries) is [_, ..] parts => new("/" + string.Join('/', parts)),
            _ => throw Invocation.BadArguments("with --kubernetes, --prefix is the API server's one --etcd-prefix, such as /registry"),
        };
    }

    public string DescribeFlags(ClientFolder folder, IEnumerable<string> endpoints) =>
        "Flags for kube-apiserver:\n" + Line("cafile", folder.InstalledTrust) + Line("certfile", folder.InstalledCertificate)
        + Line("keyfile", folder.InstalledKey) + Line("servers", string.Join(',', endpoints))
        + (Prefix == DefaultPrefix ? "" : Line("prefix", Prefix));

    private static string Line(string flag, string value) => ShellLine.Of($"  --etcd-{flag}={value}\n");
}
