using System.Runtime.CompilerServices;
using Etcd.Audit.Format;

namespace Etcd.Audit.Writing;

/// <summary>Events that go to the log in one write, and the bytes of their subjects.</summary>
internal sealed class EventPage(int subjectBytes)
{
    public const int Capacity = 256, UsualSubjectBytes = 32 << 10;

    private readonly (AuditEvent Event, int End)[] _events = new (AuditEvent, int)[Capacity];
    private readonly byte[] _subjects = new byte[subjectBytes];
    private int _length;

    public int Count { get; private set; }

    public int Bytes => BytesFor(_subjects.Length);

    public static int BytesFor(int subjectBytes) => (Capacity * Unsafe.SizeOf<(AuditEvent, int)>()) + subjectBytes;

    public bool TryAdd(in AuditEvent happened, ReadOnlySpan<byte> subject)
    {
        if (Count == Capacity || !subject.TryCopyTo(_subjects.AsSpan(_length)))
            return false;
        _length += subject.Length;
        _events[Count].Event = happened;
        _events[Count++].End = _length;
        return true;
    }

    public void WriteTo(LineWriter lines)
    {
        for (int i = 0, start = 0; i < Count; start = _events[i++].End)
            lines.Write(_events[i].Event, _subjects.AsSpan(start.._events[i].End));
    }

    public void Clear()
    {
        Array.Clear(_events, 0, Count);
        (Count, _length) = (0, 0);
    }
}

/// <summary>What the writer takes at once.</summary>
/// <param name="Loss">Is written first, so that no line claims an index whose losses a crash could leave uncounted.</param>
/// <param name="Gaps">Likewise.</param>
/// <param name="Index">As in <see cref="ChainPosition"/>, once the batch is written.</param>
/// <param name="Synced">For requests that wait until it is on the disk; null if none does.</param>
internal sealed record EventBatch(Queue<EventPage> Pages, Loss Loss, Queue<Gap> Gaps, ulong Index, TaskCompletionSource<bool>? Synced);

/// <summary>Events on their way to the writer, in bounded memory. What does not fit is counted. Thread-safe, and never waits for the
/// writer.</summary>
internal sealed class EventQueue(long maxBytes, ulong startIndex)
{
    private const int KeptPages = 16;

    private readonly Lock _lock = new();
    private readonly Stack<EventPage> _free = new();
    private readonly Dictionary<GapCause, Gap> _gaps = [];
    private Queue<EventPage> _pages = new();
    private EventPage? _last;
    private TaskCompletionSource<bool>? _synced;
    private Loss _loss;
    private ulong _index = startIndex;
    private long _bytes, _lostLines;

    /// <summary>Of all pages: queued, being written and free.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public long LostLines => Volatile.Read(ref _lostLines);

    /// <param name="began">How many pages wait, if this event began a new one; else 0.</param>
    /// <returns>False if it was dropped.</returns>
    public bool TryAdd(in AuditEvent happened, ReadOnlySpan<byte> subject, out int began)
    {
        began = 0;
        lock (_lock)
        {
            if (_last?.TryAdd(happened, subject) == true)
                return true;
            if (NewPage(Math.Max(subject.Length, EventPage.UsualSubjectBytes)) is not { } page)
            {
                Lose(new Loss(1, 0));
                return false;
            }
            _pages.Enqueue(_last = page);
            began = _pages.Count;
            return page.TryAdd(happened, subject);
        }
    }

    /// <summary>Completes when all that was added before is on the disk, or with false when that has failed.</summary>
    public Task<bool> WhenSynced()
    {
        lock (_lock)
            return (_synced ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
    }

    public void FailWaiting()
    {
        lock (_lock)
        {
            _synced?.SetResult(false);
            _synced = null;
        }
    }

    public void Lose(Loss loss)
    {
        lock (_lock)
            (_loss, _lostLines) = (_loss + loss, _lostLines + loss.Count + loss.AtMost);
    }

    /// <summary>Gaps of one cause that wait together become one.</summary>
    public void Skip(Gap gap)
    {
        lock (_lock)
            _gaps[gap.Cause] = _gaps.TryGetValue(gap.Cause, out Gap? earlier) ? earlier with { LastIndex = gap.LastIndex } : gap;
    }

    /// <summary>All events of the entries up to this one have been added.</summary>
    public void Advance(ulong index) => Volatile.Write(ref _index, index);

    public EventBatch Take()
    {
        ulong index = Volatile.Read(ref _index); // Before the pages, which then hold all that it covers.
        lock (_lock)
        {
            var batch = new EventBatch(_pages, _loss, new(_gaps.Values), index, _synced);
            _gaps.Clear();
            (_pages, _last, _loss, _synced) = (new(), null, default, null);
            return batch;
        }
    }

    public void Return(EventPage page)
    {
        page.Clear();
        lock (_lock)
        {
            if (page.Bytes == EventPage.BytesFor(EventPage.UsualSubjectBytes) && _free.Count < KeptPages)
                _free.Push(page);
            else
                _bytes -= page.Bytes;
        }
    }

    private EventPage? NewPage(int subjectBytes)
    {
        if (subjectBytes == EventPage.UsualSubjectBytes && _free.TryPop(out EventPage? kept))
            return kept;
        int bytes = EventPage.BytesFor(subjectBytes);
        while (_bytes + bytes > maxBytes && _free.TryPop(out kept))
            _bytes -= kept.Bytes;
        // One page is always allowed, however little memory there is.
        if (_bytes > 0 && _bytes + bytes > maxBytes)
            return null;
        _bytes += bytes;
        return new EventPage(subjectBytes);
    }
}
