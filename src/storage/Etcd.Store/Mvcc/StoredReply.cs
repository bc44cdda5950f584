using System.Buffers;
using System.Numerics;
using Etcd.Foundation.FailPoints;
using Etcd.Protocol.Errors;

namespace Etcd.Store.Mvcc;

/// <summary>An answer whose records are written from where they lie in the store, in pieces, so that one of any size needs no memory of its
/// own. Dispose it.</summary>
/// <remarks>The records stay pinned until then, and with them everything that was deleted or overwritten since: while waiting for a slow
/// client, call <see cref="CatchUp"/> every second. That may happen on any thread; all else is for one thread at a time.</remarks>
public abstract class StoredReply : IDisposable
{
    /// <summary>An answer of up to one HTTP/2 frame is copied at once. The records of a larger one stay in the store, and wait for its client.</summary>
    public static int SmallBytes => Limit.Of(16 * 1024, least: 64);

    /// <summary>Most calls of <see cref="CatchUp"/> between two that do something.</summary>
    private const int MostSkipped = 64;

    /// <summary>Most bytes of compacted records that one answer keeps in memory.</summary>
    private protected static long MaxCopiedBytes => Limit.Of(1 << 20, least: 512);

    private readonly Lock _lock = new();
    private int _secondsWaited;
    private bool _isOver;

    /// <summary>Bytes of the whole response without its header field.</summary>
    public long BodyBytes { get; private protected set; }

    /// <summary>Writes the next part of the body: about <paramref name="wantedBytes"/>, at most twice as much.</summary>
    /// <returns>True if something is left to write.</returns>
    public bool WriteNext(IBufferWriter<byte> output, int wantedBytes)
    {
        lock (_lock)
            return !_isOver && Write(output, wantedBytes);
    }

    /// <summary>Writes the whole body, which <see cref="WriteNext"/> then writes again. Call it before that.</summary>
    public void Preview(IBufferWriter<byte> output)
    {
        lock (_lock)
        {
            if (!_isOver)
                WritePreview(output);
        }
    }

    /// <summary>Lets go of the pages of the state that was read: the records that are left are found in the store's present state.</summary>
    /// <remarks>Each time costs a look at all records that are left, so it happens in the 1st, 2nd, 4th, … call and then in every 64th.</remarks>
    /// <returns>False if the answer should be given up: it is a minute old, and a compaction has removed too much of it to keep in memory.
    /// While it holds its pages, the database grows with every write.</returns>
    public bool CatchUp()
    {
        lock (_lock)
        {
            bool isDue = !_isOver && (BitOperations.IsPow2(++_secondsWaited) || _secondsWaited % MostSkipped == 0);
            try
            {
                return !isDue || TryMoveToPresent() || _secondsWaited < MostSkipped;
            }
            catch (EtcdException closed) when (closed.Error == EtcdError.Stopped)
            {
                return true; // A closed database does not grow. The caller is a timer, whose exception would end the process.
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            if (!_isOver)
                Release();
            _isOver = true;
        }
        GC.SuppressFinalize(this);
    }

    private protected abstract bool Write(IBufferWriter<byte> output, int wantedBytes);

    private protected abstract void WritePreview(IBufferWriter<byte> output);

    private protected abstract bool TryMoveToPresent();

    private protected abstract void Release();
}
