using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Etcd.Grpc.Client;
using Etcd.Protocol.Rpc;
using Google.Protobuf;
using static Etcd.Benchmarks.Load.Shorthand;

namespace Etcd.Benchmarks.Load;

/// <summary>Many clients, each with a certificate of its own, that repeat one call.</summary>
internal static class CallLoad
{
    /// <summary>Puts the load on a server and prints answered calls per second, answered calls, refused calls.</summary>
    /// <param name="url">http or https.</param>
    /// <param name="kind">put, range or login; with <c>+token</c> the calls are made in the name of root (password <c>pw</c>).</param>
    /// <param name="rest">Number of connections; calls under way on each; if the clients have certificates, the folder with client0.pem,
    /// client0.key and so on.</param>
    public static async Task PrintAsync(Uri url, string kind, TimeSpan duration, string[] rest)
    {
        int connections = int.Parse(rest[0], CultureInfo.InvariantCulture), calls = int.Parse(rest[1], CultureInfo.InvariantCulture);
        (string method, IMessage request) = kind.Split('+')[0] switch
        {
            "put" => ("KV/Put", new PutRequest { Key = Text("bench/put"), Value = Text(new string('v', ValueBytes)) }),
            "range" => ("KV/Range", (IMessage)new RangeRequest { Key = Text("bench/put") }),
            "login" => ("Auth/Authenticate", new AuthenticateRequest { Name = "root", Password = "pw" }),
            _ => throw new ArgumentException($"unknown call {kind}", nameof(kind)),
        };
        string? token = kind.EndsWith("+token", StringComparison.Ordinal) ? await LogInAsync(url) : null;
        byte[] body = Frames.WithGrpcPrefix(request.ToByteArray());
        Stream[] transports = await ConnectAllAsync(url, connections, rest.ElementAtOrDefault(2));
        await RunAsync(transports, transport => new CallConnection(transport, "/etcdserverpb." + method, () => body, token), calls, duration, double.PositiveInfinity);
    }

    /// <summary>Puts to the first keys of <c>fill</c> in random order, at a given rate; prints the same.</summary>
    public static async Task ChurnAsync(Uri url, int keys, TimeSpan duration, int perSecond)
    {
        const int Connections = 10, Calls = 100;
        Stream[] transports = await ConnectAllAsync(url, Connections, certificates: null);
        await RunAsync(transports, transport => new CallConnection(transport, "/etcdserverpb.KV/Put", RandomPuts(keys), token: null), Calls, duration, perSecond);
    }

    /// <summary>As <see cref="ChurnAsync"/> at full speed, with 500 calls in flight and a <see cref="RandomText"/> in each.</summary>
    public static async Task ChurnRandomTextAsync(Uri url, int keys, TimeSpan duration)
    {
        const int Connections = 10, Calls = 50;
        RandomText.Take(0); // Makes the pool before the clock runs.
        Stream[] transports = await ConnectAllAsync(url, Connections, certificates: null);
        await RunAsync(transports, Connect, Calls, duration, double.PositiveInfinity);

        CallConnection Connect(Stream transport)
        {
            Func<byte[]> nextPut = RandomPuts(keys);
            return new CallConnection(transport, "/etcdserverpb.KV/Put", () => WithRandomValue(nextPut()), token: null);
        }
    }

    private static byte[] WithRandomValue(byte[] put)
    {
        RandomText.Take(ValueBytes).CopyTo(put.AsMemory(put.Length - ValueBytes));
        return put;
    }

    private static Func<byte[]> RandomPuts(int keys)
    {
        byte[] body = Frames.WithGrpcPrefix(new PutRequest { Key = Text("fill/00000000"), Value = Value(ValueBytes) }.ToByteArray());
        int digits = body.AsSpan().IndexOf("00000000"u8);
        return () =>
        {
            Random.Shared.Next(keys).TryFormat(body.AsSpan(digits), out _, "D8", CultureInfo.InvariantCulture);
            return body;
        };
    }

    private static async Task RunAsync(Stream[] transports, Func<Stream, CallConnection> connectionOn, int calls, TimeSpan duration, double mostPerSecond)
    {
        CallConnection[] open = [.. transports.Select(connectionOn)];
        long started = Stopwatch.GetTimestamp();
        await Task.WhenAll(open.Select(connection => connection.RunAsync(calls, async () =>
        {
            TimeSpan elapsed = Stopwatch.GetElapsedTime(started), due = TimeSpan.FromSeconds(connection.Answered * open.Length / mostPerSecond);
            if (due > elapsed)
                await Task.Delay(due - elapsed);
            return elapsed < duration;
        })));
        TimeSpan took = Stopwatch.GetElapsedTime(started);
        foreach (Stream transport in transports)
            await transport.DisposeAsync();
        long answered = open.Sum(static connection => connection.Answered);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{answered / took.TotalSeconds:F0} {answered} {open.Sum(static connection => connection.Refused)}"));
    }

    private static async Task<string> LogInAsync(Uri url)
    {
        using var channel = new GrpcChannel(new GrpcTarget(url.Host, url.Port), new GrpcChannelOptions());
        var method = new GrpcMethod<AuthenticateRequest, AuthenticateResponse>("/etcdserverpb.Auth/Authenticate", AuthenticateResponse.Parser);
        return (await channel.UnaryAsync(method, new AuthenticateRequest { Name = "root", Password = "pw" }, new CallOptions(), CancellationToken.None)).Token;
    }

    private static Task<Stream[]> ConnectAllAsync(Uri url, int connections, string? certificates) =>
        Task.WhenAll(Enumerable.Range(0, connections).Select(number => ConnectAsync(url, number, certificates)));

    private static async Task<Stream> ConnectAsync(Uri url, int number, string? certificates)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Parse(url.Host), url.Port);
        var transport = new NetworkStream(socket, ownsSocket: true);
        if (url.Scheme == Uri.UriSchemeHttp)
            return transport;
        var secure = new SslStream(transport);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = url.Host,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            RemoteCertificateValidationCallback = static (_, _, _, _) => true, // The server's certificate is not what is measured.
        };
        if (certificates is not null)
        {
            string stem = Path.Combine(certificates, $"client{number}");
            options.ClientCertificateContext = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPemFile(stem + ".pem", stem + ".key"), null, offline: true);
        }
        await secure.AuthenticateAsClientAsync(options);
        return secure;
    }
}
