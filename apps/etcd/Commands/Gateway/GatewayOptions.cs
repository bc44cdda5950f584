using Etcd.Hosting.Discovery;
using static Etcd.Cli.OptionFlags<Etcd.App.Commands.Gateway.GatewayOptions>;

namespace Etcd.App.Commands.Gateway;

/// <summary>What <c>etcd gateway start</c> was told.</summary>
internal sealed class GatewayOptions
{
    private static readonly StartCommand<GatewayOptions> s_command = new("gateway", "start the gateway",
    [
        Text("listen-addr", "127.0.0.1:23790", "listen address", static (o, v) => o.ListenAddress = v),
        Text("discovery-srv", "", "DNS domain used to bootstrap initial cluster", static (o, v) => o.Discovery.Domain = v),
        Text("discovery-srv-name", "", "service name to query when using DNS discovery", static (o, v) => o.Discovery.Service = v),
        Bool("insecure-discovery", "accept insecure SRV records", static (o, v) => o.Discovery.AcceptsInsecure = v),
        Text("trusted-ca-file", "", "path to the client server TLS CA file for verifying the discovered endpoints when discovery-srv is provided.", static (o, v) => o.Discovery.TrustedCaFile = v),
        List("endpoints", "127.0.0.1:2379", "comma separated etcd cluster endpoints", static (o, v) => o.Endpoints = v),
        Duration("retry-delay", "1m0s", "duration of delay before retrying failed endpoints", static (o, v) => o.RetryDelay = v),
    ]);

    /// <summary><c>host:port</c>.</summary>
    public string ListenAddress { get; private set; } = "127.0.0.1:23790";

    /// <summary><c>host:port</c> or URLs; used when DNS names none.</summary>
    public IReadOnlyList<string> Endpoints { get; private set; } = ["127.0.0.1:2379"];

    public ClientSrvOptions Discovery { get; } = new();

    public TimeSpan RetryDelay { get; private set; } = TimeSpan.FromMinutes(1);

    /// <param name="arguments">All after <c>etcd gateway</c>.</param>
    public static ParsedCommand<GatewayOptions> Read(string[] arguments) => s_command.Read(arguments);
}
