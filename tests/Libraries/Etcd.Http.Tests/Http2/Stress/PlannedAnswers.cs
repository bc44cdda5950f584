using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using Etcd.Http.Http2.Headers;
using Etcd.Http.Http2.Streams;

namespace Etcd.Http.Tests.Http2.Stress;

/// <summary>The server side of the stress test: answers each request as its <see cref="Plan"/> says, and checks its body.</summary>
internal sealed class PlannedAnswers
{
    private static readonly HeaderList s_head = new(200) { Repeats = true }, s_trailers = new(0, new HeaderField("end", "yes")) { Repeats = true };

    /// <summary>What went wrong, in words.</summary>
    public ConcurrentQueue<string> Problems { get; } = new();

    public async Task AnswerAsync(Http2Stream stream)
    {
        try
        {
            var plan = Plan.Parse(stream.Head.Path);
            stream.Begin(s_head);
            try
            {
                if (plan.TimeoutMilliseconds > 0)
                    stream.CancelAfter(TimeSpan.FromMilliseconds(plan.TimeoutMilliseconds));
                await ReadBodyAsync(stream, plan);
                await WriteAsync(stream, plan);
            }
            catch (Exception gone) when (gone is OperationCanceledException or IOException)
            {
                // The client left, or the time is over; the answer ends where it is.
            }
            stream.End(plan.Number % 2 == 0 ? s_trailers : null);
        }
        catch (Exception problem)
        {
            Problems.Enqueue(problem.ToString());
        }
    }

    private async Task ReadBodyAsync(Http2Stream stream, Plan plan)
    {
        PipeReader body = stream.OpenBody();
        int position = 0;
        while (true)
        {
            ReadResult read = await body.ReadAsync(stream.Cancellation);
            byte[] bytes = read.Buffer.ToArray();
            body.AdvanceTo(read.Buffer.End);
            if (plan.FindForeign(bytes, position) is >= 0 and var index)
                Problems.Enqueue($"byte {position + index} of the body of {plan} belongs to another request");
            position += bytes.Length;
            if (read.IsCompleted)
                break;
        }
        if (position != plan.BodyBytes)
            Problems.Enqueue($"{position} bytes of body came for {plan}");
    }

    private static async Task WriteAsync(Http2Stream stream, Plan plan)
    {
        for (int written = 0; written < plan.AnswerBytes;)
        {
            int bytes = Math.Min(plan.ChunkBytes, plan.AnswerBytes - written);
            plan.Fill(stream.GetSpan(bytes)[..bytes], written);
            stream.Advance(bytes);
            written += bytes;
            if (written < plan.AnswerBytes || plan.Number % 3 == 0)
                await stream.FlushAsync(stream.Cancellation);
        }
    }
}
