using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Runtime.InteropServices;
using Etcd.Grpc.Server.Tests.Support;
using Etcd.Http.Http2;
using Etcd.Protocol.Errors;

namespace Etcd.Grpc.Server.Tests.Stress;

/// <summary>Calls with and without deadlines on shared connections, some of them cancelled: a call that may take its time gets its own answer, whole;
/// any other gets that or a plain refusal.</summary>
/// <remarks><c>HTTP_STRESS_MINUTES</c> makes it run longer, <c>HTTP_STRESS_SEED</c> repeats the choices of a run (not its timing).</remarks>
public sealed class StressTests(ITestOutputHelper output)
{
    private const int Connections = 3, CallersPerConnection = 10, ChunkBytes = 128 * 1024;

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_duration = double.TryParse(Environment.GetEnvironmentVariable("HTTP_STRESS_MINUTES"), CultureInfo.InvariantCulture, out double minutes)
        ? TimeSpan.FromMinutes(minutes)
        : TimeSpan.FromSeconds(4);

    private long _calls, _canceled;

    [Fact]
    public async Task Answers_ToCallsWithAnyDeadline_AreWholeAndTheirOwn()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("HTTP_STRESS_SEED"), out int given) ? given : Random.Shared.Next();
        output.WriteLine($"HTTP_STRESS_SEED={seed}");
        await using TestServer server = await TestServer.StartAsync([new("test.Stress", "Get", MethodKind.Unary, AnswerAsync) { IsQuick = static message => message[0] % 2 == 0 }]);
        using var stop = new CancellationTokenSource(s_duration);
        HttpClient[] clients = [.. Enumerable.Range(0, Connections).Select(_ => Connect(server.EndPoint))];
        string?[] problems = await Task.WhenAll(Enumerable.Range(0, Connections * CallersPerConnection)
            .Select(i => Task.Run(() => CallUntilAsync(clients[i % Connections], new Random(seed + i), stop))));
        Array.ForEach(clients, static client => client.Dispose());
        output.WriteLine($"{_calls} calls, {_canceled} of them canceled by the client");
        Assert.All(problems, problem => Assert.True(problem is null, $"HTTP_STRESS_SEED={seed}: {problem}"));
    }

    /// <summary>Answers as a large Range does: the message's length first, then its parts, with a flush between them.</summary>
    private static async ValueTask<GrpcStatus> AnswerAsync(ServerCall call)
    {
        var wanted = Wanted.Read(call.Message.Span);
        System.Buffers.IBufferWriter<byte> output = call.StartMessage(wanted.Words * sizeof(long));
        for (int written = 0; written < wanted.Words;)
        {
            int words = Math.Min(ChunkBytes / sizeof(long), wanted.Words - written);
            Span<long> part = MemoryMarshal.Cast<byte, long>(output.GetSpan(words * sizeof(long)))[..words];
            for (int i = 0; i < words; i++)
                part[i] = wanted.WordAt(written + i);
            output.Advance(words * sizeof(long));
            written += words;
            if (written < wanted.Words)
                await call.FlushAsync();
        }
        return GrpcStatus.Ok;
    }

    private static HttpClient Connect(IPEndPoint server) => new(new SocketsHttpHandler { InitialHttp2StreamWindowSize = 65_535 }) { BaseAddress = new Uri($"http://{server}") };

    private async Task<string?> CallUntilAsync(HttpClient client, Random random, CancellationTokenSource stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var wanted = new Wanted(random.NextInt64(), random.Next(3) == 0 ? random.Next(150_000) : random.Next(500));
            bool hasDeadline = random.Next(2) == 0, mayCancel = hasDeadline && random.Next(2) == 0;
            using var patience = new CancellationTokenSource(mayCancel ? TimeSpan.FromMilliseconds(random.Next(20)) : s_patience);
            string? problem = await CallAsync(client, wanted, hasDeadline ? random.Next(1, 21) : null, patience.Token);
            Interlocked.Increment(ref _calls);
            if (problem is null)
                continue;
            if (mayCancel && patience.IsCancellationRequested)
            {
                Interlocked.Increment(ref _canceled);
                continue;
            }
            await stop.CancelAsync();
            return $"{wanted}, {(hasDeadline ? "with" : "without")} a deadline: {problem}";
        }
        return null;
    }

    /// <returns>What is wrong with the answer; null if nothing.</returns>
    private static async Task<string?> CallAsync(HttpClient client, Wanted wanted, int? timeoutMilliseconds, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/test.Stress/Get")
        {
            Content = new ByteArrayContent(Reply.Frame(wanted.ToArray())) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } },
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        if (timeoutMilliseconds is { } timeout)
            request.Headers.TryAddWithoutValidation("grpc-timeout", $"{timeout}m");
        try
        {
            using HttpResponseMessage response = await client.SendAsync(request, cancellationToken);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
            HttpHeaders trailers = response.Headers.Contains("grpc-status") ? response.Headers : response.TrailingHeaders;
            var status = (StatusCode)int.Parse(trailers.GetValues("grpc-status").Single(), CultureInfo.InvariantCulture);
            if (status != StatusCode.Ok && (timeoutMilliseconds is null || status != StatusCode.DeadlineExceeded))
                return $"status {status}";
            return body.Length == 0 && status != StatusCode.Ok ? null : wanted.FindProblem(body);
        }
        catch (Exception broken) when (broken is HttpRequestException or IOException or OperationCanceledException)
        {
            // The answer was half written at the deadline, or we have left ourselves.
            bool isReset = broken.InnerException is HttpProtocolException { ErrorCode: (long)ErrorCode.Cancel } || broken is HttpProtocolException { ErrorCode: (long)ErrorCode.Cancel };
            return isReset && timeoutMilliseconds is not null ? null : broken.ToString();
        }
    }

    /// <summary>An answer of that many words, which tell whose it is.</summary>
    private readonly record struct Wanted(long Number, int Words)
    {
        public static Wanted Read(ReadOnlySpan<byte> message) => new(BinaryPrimitives.ReadInt64LittleEndian(message), BinaryPrimitives.ReadInt32LittleEndian(message[sizeof(long)..]));

        public byte[] ToArray()
        {
            byte[] message = new byte[sizeof(long) + sizeof(int)];
            BinaryPrimitives.WriteInt64LittleEndian(message, Number);
            BinaryPrimitives.WriteInt32LittleEndian(message.AsSpan(sizeof(long)), Words);
            return message;
        }

        public long WordAt(int position) => Number + position;

        public string? FindProblem(byte[] body)
        {
            int bytes = body.Length < 5 ? -1 : BinaryPrimitives.ReadInt32BigEndian(body.AsSpan(1));
            if (bytes != Words * sizeof(long) || body.Length != 5 + bytes)
                return $"{body.Length} bytes with a message of {bytes}";
            ReadOnlySpan<long> words = MemoryMarshal.Cast<byte, long>(body.AsSpan(5));
            for (int i = 0; i < words.Length; i++)
            {
                if (words[i] != WordAt(i))
                    return $"word {i} belongs elsewhere";
            }
            return null;
        }
    }
}
