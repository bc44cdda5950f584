using Etcd.Store.Apply;

namespace Etcd.Server.Applying;

/// <summary>Measures how long requests take to be applied.</summary>
/// <remarks>Requests of one kind often follow each other. They are reported together, because a report costs more than a look at the clock.</remarks>
internal sealed class RequestTimes(TimeProvider clock, Action<RequestKind, bool, int, TimeSpan> took)
{
    private RequestKind? _kind;
    private bool _succeeded;
    private int _count;
    private long _began;
    private long _ended;
    private long _slowest;
    private ReadOnlyMemory<byte> _slowestEntry;

    /// <summary>The entry of the batch that took longest, and its time.</summary>
    public (ReadOnlyMemory<byte> Entry, TimeSpan Took) Slowest => (_slowestEntry, clock.GetElapsedTime(0, _slowest));

    public void Begin()
    {
        _began = _ended = clock.GetTimestamp();
        (_slowest, _slowestEntry) = (0, default);
    }

    /// <param name="entry">Data of the entry just applied.</param>
    /// <param name="kind">Of the request in it; null if it is none.</param>
    public void Applied(ReadOnlyMemory<byte> entry, RequestKind? kind, bool succeeded)
    {
        if (kind != _kind || succeeded != _succeeded)
            End();
        (_kind, _succeeded) = (kind, succeeded);
        _count++;
        long now = clock.GetTimestamp();
        if (now - _ended > _slowest)
            (_slowest, _slowestEntry) = (now - _ended, entry);
        _ended = now;
    }

    /// <summary>Reports the requests that followed each other.</summary>
    public void End()
    {
        if (_kind is { } kind && _count > 0)
            took(kind, _succeeded, _count, clock.GetElapsedTime(_began, _ended));
        (_began, _count) = (_ended, 0);
    }
}
