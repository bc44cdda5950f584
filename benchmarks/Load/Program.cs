using System.Diagnostics;
using System.Globalization;
using Etcd.Benchmarks.Load.ApiServer;
using Etcd.Benchmarks.Load.Everyday;
using Etcd.Benchmarks.Load.Flooding;
using Etcd.Benchmarks.Load.Growth;
using Etcd.Benchmarks.Load.Kubernetes;
using Etcd.Benchmarks.Load.Neighbours;
using Etcd.Benchmarks.Load.Sickness;
using Etcd.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>The loads that h2load cannot make: watchers, filling a database, one client alone. Prints one number per line:
/// <c>name value</c>.</summary>
internal static class Program
{
    private const int FillBatch = 100; // Puts per transaction; etcd allows 128.
    private const int FillBatchBytes = 1 << 20; // etcd allows 1.5 MB.
    private const int FillTasks = 16;

    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is ["floods", .. var options])
            return await FloodCommand.RunAsync(options);
        if (arguments is not [string work, string endpoint, ..])
        {
            await Console.Error.WriteLineAsync("""
                usage: Load frame FILE put|range|list|all      fill ENDPOINT KEYS VALUE-BYTES [PREFIX]  revision ENDPOINT
                            single ENDPOINT SECONDS|until FILE  paced ENDPOINT FILE                 mixed ENDPOINT CLIENTS SECONDS
                            watch ENDPOINT WATCHERS SECONDS     connect ENDPOINT CLIENTS WATCHES
                            renew ENDPOINT SECONDS              expire ENDPOINT LEASES SECONDS      churn ENDPOINT KEYS SECONDS PUTS-PER-SECOND
                            leader-changes ENDPOINT,…    add|replace ENDPOINT PEER-URL    caught-up ENDPOINT OTHER
                            calls URL put|range|login[+token] SECONDS CONNECTIONS CALLS [CERTIFICATES]
                            fill-singly ENDPOINT KEYS VALUE-BYTES
                            fill-random ENDPOINT KEYS VALUE-BYTES                                   churn-random ENDPOINT KEYS SECONDS
                            everyday ENDPOINT,… paced|bursts|watched|put|get|txn|idle|trickle|connect SECONDS PID,…
                            kubernetes ENDPOINT,… PODS pods|random CACHE-FILE create|list|update SECONDS|replace WRITES
                            kubernetes ENDPOINT,… PODS pods|random CACHE-FILE paced FILE RATE
                            api-server ENDPOINT,… URL TOKEN NODES PODS
                            growth SCENARIO SIZE ENDPOINT METRICS-URL FOLDER SERVER FLAG…
                            sick FAULT|control-plane SECONDS LOG-FOLDER SERVER FLAG…
                            neighbours|careless ENDPOINT FOLDER SECONDS MISTAKE
                            floods --help
                """);
            return 2;
        }
        int first = Number(arguments, 2), second = Number(arguments, 3);
        switch (work)
        {
            case "frame": WriteFrame(endpoint, arguments[2]); break;
            case "fill": await FillAsync(endpoint, first, second, arguments.ElementAtOrDefault(4) ?? "fill/"); break;
            case "fill-singly": await FillAsync(endpoint, first, () => Value(second), "fill/", mostPerRequest: 1); break;
            case "fill-random": await FillAsync(endpoint, first, () => UnsafeByteOperations.UnsafeWrap(RandomText.Take(second)), "fill/"); break;
            case "churn-random": await CallLoad.ChurnRandomTextAsync(new Uri($"http://{endpoint}"), first, TimeSpan.FromSeconds(second)); break;
            case "watch": await Crowds.WatchOneKeyAsync(endpoint, first, TimeSpan.FromSeconds(second)); break;
            case "revision": await RevisionAsync(endpoint); break;
            case "single" when arguments[2] == "until": await SingleAsync(endpoint, _ => !File.Exists(arguments[3])); break;
            case "single": await SingleAsync(endpoint, elapsed => elapsed < TimeSpan.FromSeconds(first)); break;
            case "leader-changes": await LeaderChanges.RunAsync(endpoint.Split(',')); break;
            case "add": await ClusterLoads.AddAsync(endpoint, arguments[2]); break;
            case "replace": await ClusterLoads.ReplaceAsync(endpoint, arguments[2]); break;
            case "caught-up": await ClusterLoads.CaughtUpAsync(endpoint, arguments[2]); break;
            case "calls": await CallLoad.PrintAsync(new Uri(endpoint), arguments[2], TimeSpan.FromSeconds(second), arguments[4..]); break;
            case "churn": await CallLoad.ChurnAsync(new Uri($"http://{endpoint}"), first, TimeSpan.FromSeconds(second), Number(arguments, 4)); break;
            case "paced": await PacedWriter.PrintAsync(endpoint, arguments[2]); break;
            case "renew": await Crowds.RenewAsync(endpoint, TimeSpan.FromSeconds(first)); break;
            case "connect": await Crowds.ConnectAsync(endpoint, first, second); break;
            case "expire": await Crowds.GrantAsync(endpoint, first, TimeSpan.FromSeconds(second)); break;
            case "mixed": await MixedLoad.PrintAsync(endpoint, first, TimeSpan.FromSeconds(second)); break;
            case "sick": await SickCommand.RunAsync(arguments[1], TimeSpan.FromSeconds(first), arguments[3], arguments[4..]); break;
            case "neighbours": await NeighboursCommand.RunAsync(endpoint, arguments[2], second, arguments[4]); break;
            case "careless": await NeighboursCommand.MakeMistakeAsync(endpoint, arguments[2], second, arguments[4]); break;
            case "everyday": return EverydayCommand.Run(endpoint.Split(','), arguments[2], second, arguments[4].Split(','));
            case "kubernetes":
                return await KubernetesCommand.RunAsync(endpoint.Split(','), first, arguments[3] == "random", arguments[4], arguments[5..]);
            case "api-server":
                return await ApiServerCommand.RunAsync(
                    endpoint.Split(','), arguments[2], arguments[3], Number(arguments, 4), Number(arguments, 5));
            case "growth":
                using (var member = new GrowthMember(arguments[3], new Uri(arguments[4]), arguments[5], arguments[6..]))
                    return await GrowthTrial.RunAsync(arguments[1], first, member);
            default: return 2;
        }
        return 0;
    }

    /// <summary>0 if there is none at this place.</summary>
    private static int Number(string[] arguments, int place) =>
        arguments.Length > place && int.TryParse(arguments[place], CultureInfo.InvariantCulture, out int number) ? number : 0;

    /// <summary>Writes the body of one gRPC request: flag 0, length, message. h2load sends it again and again.</summary>
    private static void WriteFrame(string path, string kind)
    {
        byte[] message = kind switch
        {
            "put" => new PutRequest { Key = Text("bench/put"), Value = Value(ValueBytes) }.ToByteArray(),
            "range" => new RangeRequest { Key = Text("bench/put") }.ToByteArray(),
            "list" => new RangeRequest { Key = Text("fill/"), RangeEnd = Text("fill0"), Limit = 10_000 }.ToByteArray(),
            "all" => new RangeRequest { Key = Text("fill/"), RangeEnd = Text("fill0") }.ToByteArray(),
            _ => throw new ArgumentException($"unknown request {kind}", nameof(kind)),
        };
        File.WriteAllBytes(path, Frames.WithGrpcPrefix(message));
    }

    private static Task FillAsync(string endpoint, int keys, int valueBytes, string prefix)
    {
        ByteString value = Value(valueBytes);
        return FillAsync(endpoint, keys, () => value, prefix);
    }

    private static async Task FillAsync(string endpoint, int keys, Func<ByteString> value, string prefix, int mostPerRequest = FillBatch)
    {
        using var client = new EtcdClient(endpoint);
        long started = Stopwatch.GetTimestamp();
        int next = 0, size = Math.Clamp(FillBatchBytes / Math.Max(value().Length, 1), 1, mostPerRequest);
        await Task.WhenAll(Enumerable.Range(0, FillTasks).Select(async _ =>
        {
            for (int start = Interlocked.Add(ref next, size) - size; start < keys; start = Interlocked.Add(ref next, size) - size)
            {
                var batch = new TxnRequest();
                for (int key = start; key < Math.Min(start + size, keys); key++)
                    batch.Success.Add(Operation.Put(Text($"{prefix}{key:D8}"), value()));
                await client.Kv.TxnAsync(batch, CancellationToken.None);
            }
        }));
        Print("fill_seconds", Stopwatch.GetElapsedTime(started).TotalSeconds);
    }

    private static async Task SingleAsync(string endpoint, Func<TimeSpan, bool> goesOn)
    {
        using var client = new EtcdClient(endpoint);
        var put = new PutRequest { Key = Text("bench/single"), Value = Value(ValueBytes) };
        var microseconds = new List<double>();
        for (int i = 0; i < 50; i++)
            await client.Kv.PutAsync(put, CancellationToken.None);
        long started = Stopwatch.GetTimestamp();
        do
        {
            long sent = Stopwatch.GetTimestamp();
            await client.Kv.PutAsync(put, CancellationToken.None);
            microseconds.Add(Stopwatch.GetElapsedTime(sent).TotalMicroseconds);
        }
        while (goesOn(Stopwatch.GetElapsedTime(started)));
        microseconds.Sort();
        Print("p50_us", microseconds[microseconds.Count / 2]);
        Print("p99_us", microseconds[(int)(microseconds.Count * 0.99)]);
    }

    private static async Task RevisionAsync(string endpoint)
    {
        using var client = new EtcdClient(endpoint);
        Print("revision", (await client.Kv.RangeAsync("bench/put", CancellationToken.None)).Header.Revision);
    }
}
