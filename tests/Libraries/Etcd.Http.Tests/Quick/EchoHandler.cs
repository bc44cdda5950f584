using System.Buffers;
using System.Text;

namespace Etcd.Http.Tests.Quick;

/// <summary>Answers requests below <c>/quick</c> with what it saw: at once, later (<c>/quick/later</c>), or not at all (<c>/quick/broken</c>).</summary>
internal sealed class EchoHandler : IQuickHandler
{
    private static readonly QuickHead s_head = new(201, [("Content-Type", "text/plain"), ("X-Fixed", "Yes")], "X-Number");

    public bool TryAnswer(in QuickRequest request, QuickReply reply, out ValueTask answering)
    {
        answering = default;
        if (!request.Target.StartsWith("/quick", StringComparison.Ordinal))
            return false;
        byte[] seen = Encoding.ASCII.GetBytes($"{request.Method} {request.Target} {request.HasForm} {Encoding.ASCII.GetString(request.Body)}");
        answering = AnswerAsync(request.Target, reply, seen);
        return true;
    }

    private static async ValueTask AnswerAsync(string target, QuickReply reply, byte[] seen)
    {
        if (target.StartsWith("/quick/later", StringComparison.Ordinal))
            await Task.Yield();
        if (target.StartsWith("/quick/broken", StringComparison.Ordinal))
            throw new InvalidOperationException("a mistake");
        reply.Begin(s_head, 18_446_744_073_709_551_615);
        reply.Write(seen);
    }
}
