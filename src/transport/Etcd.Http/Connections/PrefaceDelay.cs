using System.Buffers;
using System.IO.Pipelines;
using Etcd.Networking;

namespace Etcd.Http;

/// <summary>Keeps an HTTP/2 connection silent until the server is ready, unless its client wants an <see cref="EarlyPreface"/>.</summary>
internal static class PrefaceDelay
{
    /// <summary>A client that waits has sent a few short frames. One that sends more does not wait.</summary>
    private const int MaxWaitingBytes = 1024;

    /// <summary>The longest time that gRPC clients give an attempt to connect.</summary>
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(2);

    /// <summary>Waits, and leaves the client's bytes unread.</summary>
    /// <returns>False if the connection is to be closed: the client has left, the time is over, or the server stops.</returns>
    public static async Task<bool> WaitAsync(PipeReader input, Task ready, TimeProvider clock, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(s_limit, clock);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            while (true)
            {
                Task<ReadResult> reading = input.ReadAsync(ending.Token).AsTask();
                if (await Task.WhenAny(reading, ready) != reading)
                    input.CancelPendingRead();
                ReadResult result = await reading;
                ReadOnlySequence<byte> start = result.Buffer;
                bool isServed = ready.IsCompleted || start.Length > MaxWaitingBytes || EarlyPreface.IsWanted(start.ToArray());
                input.AdvanceTo(start.Start, isServed ? start.Start : start.End);
                if (isServed || result.IsCompleted)
                    return isServed;
            }
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            return false;
        }
    }
}
