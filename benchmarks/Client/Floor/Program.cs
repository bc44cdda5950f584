// The unary loads of ../Program.cs through Grpc.Net.Client alone: requests are encoded once and responses are not decoded.
using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;

if (args is not [var endpoint, ("put" or "get") and var load, var length] || !int.TryParse(length, CultureInfo.InvariantCulture, out int seconds))
{
    Console.Error.WriteLine("usage: Floor ENDPOINT put|get SECONDS");
    return 2;
}

const int Callers = 100;
Marshaller<byte[]> bytes = Marshallers.Create<byte[]>(Write, static _ => []);
var method = new Method<byte[], byte[]>(MethodType.Unary, "etcdserverpb.KV", load == "put" ? "Put" : "Range", bytes, bytes);
using var channel = GrpcChannel.ForAddress($"http://{endpoint}", new GrpcChannelOptions { HttpHandler = new SocketsHttpHandler { UseProxy = false, UseCookies = false } });
CallInvoker invoker = channel.CreateCallInvoker();
long done = 0;
Task[] work = [.. Enumerable.Range(0, Callers).Select(i => CallAsync(Encoding.UTF8.GetBytes($"key/{i}")))];

await Task.Delay(TimeSpan.FromSeconds(1));
(long before, TimeSpan cpu, Stopwatch time) = (Interlocked.Read(ref done), Environment.CpuUsage.TotalTime, Stopwatch.StartNew());
await await Task.WhenAny([Task.Delay(TimeSpan.FromSeconds(seconds)), .. work]);
long count = Interlocked.Read(ref done) - before;
Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
    $"{count / time.Elapsed.TotalSeconds:0} {(Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count:0.0} {Process.GetCurrentProcess().PeakWorkingSet64 >> 20}"));
return 0;

async Task CallAsync(byte[] key)
{
    // Protobuf: field 1 is the key, field 2 a value of 256 bytes.
    byte[] value = load == "put" ? [0x12, 0x80, 0x02, .. Enumerable.Repeat((byte)'x', 256)] : [];
    byte[] request = [0x0a, (byte)key.Length, .. key, .. value];
    while (true)
    {
        await invoker.AsyncUnaryCall(method, host: null, default, request);
        Interlocked.Increment(ref done);
    }
}

static void Write(byte[] message, SerializationContext context)
{
    context.SetPayloadLength(message.Length);
    context.GetBufferWriter().Write(message);
    context.Complete();
}
