using System.Diagnostics.CodeAnalysis;
using Etcd.Foundation;
using Etcd.Foundation.Files;
using Etcd.Foundation.Logging;
using Etcd.Networking.Dialling;

namespace Etcd.Archive.Stores.Buckets;

/// <summary>What an operator is told when a request to a bucket fails. A subclass adds the responses and variables of its cloud.</summary>
/// <remarks>Of a server's error only status and code are repeated: its text may quote the request with its token.</remarks>
internal abstract class BucketErrors
{
    protected abstract string Server { get; }

    protected abstract string ServerFix { get; }

    protected abstract string TlsFix { get; }

    protected abstract string LoginFix { get; }

    /// <summary>The header or parameter that makes a creation conditional.</summary>
    protected virtual string Condition => "If-None-Match";

    /// <summary>The exception or its first cause of a type.</summary>
    public static T? Find<T>(Exception? error)
        where T : Exception => error is null or T ? (T?)error : Find<T>(error.InnerException);

    public static string OneLine(string text) => Secrets.HideLogins(text.ReplaceLineEndings(" ").Trim().TrimEnd('.'));

    /// <summary>Whether a server's text is a short code, which is safe to print.</summary>
    public static bool IsWord([NotNullWhen(true)] string? text) =>
        text is { Length: > 0 and <= 64 } && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');

    public static ArchiveException Unavailable(string message, string fix, Exception? cause = null) =>
        new(ArchiveError.Unavailable, message, SystemdCredential.CompleteFix(fix), cause);

    public ArchiveException Explain(Exception error) => ExplainResponse(error) ?? error switch
    {
        _ when OutgoingHttp.TlsProblemIn(error) is { } tls => Unavailable($"TLS with {Server} fails: {OneLine(tls)}", TlsFix),
        HttpRequestException { HttpRequestError: HttpRequestError.InvalidResponse } => IsOtherService(),
        _ when Find<IOException>(error) is not null => Unavailable($"the connection to {Server} was cut during a request", ServerFix),
        _ => Unavailable($"cannot reach {Server}: {OneLine(error.Message)}", ServerFix),
    };

    public ArchiveException TimedOut(TimeSpan limit) =>
        Unavailable($"{Server} did not complete a request within {GoDuration.Format(limit)}", ServerFix);

    public ArchiveException LoginTimedOut(TimeSpan limit) =>
        Unavailable($"found no credentials for the archive's bucket within {GoDuration.Format(limit)}", LoginFix);

    public ArchiveException LacksConditions() => Unavailable(
        $"{Server} does not support conditional creation ({Condition}), so members could overwrite each other's objects",
        "upgrade the server, or use another store or a file:// archive; if it worked before, undo the last change to the bucket or proxy");

    /// <summary>The error for a response that this kind of store never sends.</summary>
    public abstract ArchiveException IsOtherService();

    /// <returns>Null if the failure was not caused by a complete response.</returns>
    protected abstract ArchiveException? ExplainResponse(Exception error);

    protected static ArchiveException Locked(string url, string status)
    {
        const string Fix = "wait until its lock has ended, keep --archive-retention longer than the lock's period, and remove any hold";
        return new(ArchiveError.Unavailable, $"{url} protects an object from deletion: {status}", Fix) { IsLocked = true };
    }

    protected ArchiveException ServerFails(string status) =>
        Unavailable($"{Server} fails: {status}", "if it lasts, look at the server's log or its provider's status page");

    protected ArchiveException UploadDamaged(string status) =>
        Unavailable($"an upload did not reach {Server} whole: {status}", "check the network, and any proxy in between");
}
