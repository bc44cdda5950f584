using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Etcd.Benchmarks.Load.Floor;

/// <summary>Measures the CPU that three members cannot avoid for each row: TLS records, socket calls and syncs.</summary>
internal static class FloorLoad
{
    public static void PrintTable(TimeSpan duration, int rounds)
    {
        Console.WriteLine("| Floor | CPU µs | lowest and highest round |\n|---|---:|---:|");
        foreach ((int number, FloorRow row) in FloorRow.All.Index())
        {
            double[] costs = [.. Enumerable.Range(0, rounds).Select(_ => Measure(number, duration)).Order()];
            Console.WriteLine($"| {row.Title} | {costs[rounds / 2]:0} | {costs[0]:0} to {costs[^1]:0} |");
        }
    }

    public static FloorLink Connect(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect(IPAddress.Loopback, port);
        return new FloorLink(socket);
    }

    public static void ReceiveAny(Dictionary<Socket, FloorLink> links, TimeSpan limit, Action<FloorLink, FloorMessage, int> handle)
    {
        List<Socket> ready = [.. links.Keys];
        Socket.Select(ready, checkWrite: null, checkError: null, limit);
        foreach (Socket socket in ready)
            links[socket].Receive(handle);
    }

    private static double Measure(int rowNumber, TimeSpan duration)
    {
        (FloorRow row, DirectoryInfo folder) = (FloorRow.All[rowNumber], Directory.CreateTempSubdirectory());
        (var members, int[] ports) = (new Process[3], new int[3]);
        for (int i = 0; i < members.Length; i++)
        {
            string[] arguments = ["floor-member", $"{rowNumber}", $"{i}", $"{ports[0]}", folder.FullName];
            members[i] = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments)
            {
                Environment = { ["DOTNET_TieredCompilation"] = "0" },
                RedirectStandardOutput = true,
                UseShellExecute = false,
            })!;
            ports[i] = int.Parse(members[i].StandardOutput.ReadLine()!, CultureInfo.InvariantCulture);
        }
        FloorLink[] Spread(int count) =>
            [.. ports.SelectMany((port, i) => Enumerable.Repeat(port, FloorRow.ShareOf(count, i))).Select(Connect)];
        double Cpu() => members.Sum(static member => member.TotalProcessorTime.TotalMicroseconds);

        var idle = new Queue<FloorLink>(Spread(row.Clients));
        var links = idle.Concat(Spread(row.Watchers)).ToDictionary(static link => link.Socket);
        Drive(row, links, idle, TimeSpan.FromSeconds(1));
        double before = Cpu(), count = Drive(row, links, idle, duration), cost = (Cpu() - before) / count;

        Array.ForEach([.. links.Keys], static socket => socket.Dispose());
        Array.ForEach(members, static member => member.WaitForExit());
        folder.Delete(recursive: true);
        return cost;
    }

    /// <returns>The number of responses, or of events in a row with watchers.</returns>
    private static long Drive(FloorRow row, Dictionary<Socket, FloorLink> links, Queue<FloorLink> idle, TimeSpan duration)
    {
        long sent = 0, received = 0;
        for (var time = Stopwatch.StartNew(); time.Elapsed < duration;)
        {
            for (; idle.Count > 0 && (row.PerSecond == 0 || sent < time.Elapsed.TotalSeconds * row.PerSecond); sent++)
                idle.Dequeue().Send(FloorMessage.Request, bytes: Math.Max(row.WriteBytes, 32));
            ReceiveAny(links, TimeSpan.FromMilliseconds(1), (link, kind, _) =>
            {
                if (kind == FloorMessage.Response)
                    idle.Enqueue(link);
                if (kind == FloorMessage.Event || row.Watchers == 0)
                    received++;
            });
        }
        return received;
    }
}
