using Etcd.Networking;

namespace Etcd.Peer.Dialling;

/// <summary>Why a request to a member failed, in words for the log.</summary>
internal static class PeerFailure
{
    /// <summary>The cause itself: the HTTP client only says that an error occurred.</summary>
    public static string Describe(Exception problem)
    {
        if (TlsAlerts.In(problem) is { } alert)
            return alert;
        // The HTTP client gives up in one exception and wraps it in another, depending on how far the connection had come.
        for (Exception? each = problem; each is not null; each = each.InnerException)
        {
            if (each is OperationCanceledException or TimeoutException)
                return "i/o timeout";
        }
        Exception cause = problem is HttpRequestException { InnerException: { } inner } ? inner : problem;
        while (cause.InnerException is { } deeper && cause.Message.Contains("see inner exception", StringComparison.Ordinal))
            cause = deeper;
        return cause.Message;
    }

    /// <summary>What an operator can do about it; null if the text of <see cref="Describe"/> says enough.</summary>
    public static string? Fix(Exception problem) => TlsAlerts.In(problem) is null
        ? null
        : "that member refuses this member's certificate: its own log names the rule (\"rejected connection\"). Check --peer-cert-file here, and --peer-trusted-ca-file, --peer-cert-allowed-cn and --peer-cert-allowed-hostname there";
}
