namespace Etcd.Http;

/// <summary>Answers small HTTP requests that come in great numbers directly from their bytes. The listener's ordinary handler gets all others.</summary>
public interface IQuickHandler
{
    /// <summary>Runs on the thread that reads the connection, and must not block it.</summary>
    /// <param name="reply">To be begun and written before <paramref name="answering"/> completes.</param>
    /// <param name="answering">Completes when the reply is whole. If it fails, the client gets status 500.</param>
    /// <returns>False if it does not answer such requests: nothing was done.</returns>
    bool TryAnswer(in QuickRequest request, QuickReply reply, out ValueTask answering);
}
