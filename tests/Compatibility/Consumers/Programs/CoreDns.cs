using Consumers.Scenario;
using Etcd.TestKit;

namespace Consumers.Programs;

/// <summary>CoreDNS with its etcd plugin. It serves each new record at once, and never denies one that exists.</summary>
internal sealed class CoreDns : DaemonConsumer
{
    private readonly string _program = RealTool.RequireFromConda("coredns", "coredns", "./dev test --long");
    private readonly string _dig = RealTool.Require("dig", "bind9-dnsutils");
    private readonly int _port = Ports.Next();

    public override string Name => "CoreDNS";

    protected override async Task StartAsync()
    {
        await File.WriteAllTextAsync(Shell.PathOf("Corefile"), $$"""
            test:{{_port}} {
                bind 127.0.0.1
                errors
                etcd {
                    endpoint {{string.Join(' ', Cluster.Urls)}}
                    tls {{Cluster.Pair.Cert}} {{Cluster.Pair.Key}} {{Cluster.CaFile}}
                    {{(Cluster.HasPassword ? $"credentials {Cluster.User} {Cluster.Password}" : "")}}
                }
            }
            """);
        Launch(_program);
    }

    protected override async Task<bool> TryWhileRunningAsync(int number)
    {
        await Cluster.Root.Kv.PutAsync($"/skydns/test/name{number}", $$"""{"text": "record {{number}}"}""");
        ToolResult answer = await Shell.TryAsync($"{_dig} @127.0.0.1 -p {_port} +tries=1 +timeout=2 name{number}.test TXT");
        AssertNoLine(answer.Output, "NXDOMAIN");
        return answer.Output.Contains($"\"record {number}\"", StringComparison.Ordinal);
    }
}
