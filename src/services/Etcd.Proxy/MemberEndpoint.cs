namespace Etcd.Proxy;

/// <summary>A client URL of a member. After a failure it is passed over for a while.</summary>
internal sealed class MemberEndpoint(Uri url, TimeSpan failureWait, TimeProvider clock)
{
    private const long Never = 0;

    // Timestamp of the failure.
    private long _failed = Never;

    public Uri Url { get; } = url;

    public string Text { get; } = url.GetLeftPart(UriPartial.Authority);

    public bool IsAvailable => Volatile.Read(ref _failed) is var failed && (failed == Never || clock.GetElapsedTime(failed) >= failureWait);

    public void MarkFailed() => Volatile.Write(ref _failed, Math.Max(clock.GetTimestamp(), Never + 1));
}
