using Etcd.Bolt;

namespace Etcd.Store.Backend;

/// <summary>Makes the database file shorter while it is in use, a step at a time. Between two steps everything else goes on.</summary>
/// <remarks>One thread at a time. Every step is one commit, which also makes durable what is pending.</remarks>
public sealed class Defragmentation : IDisposable
{
    // A page given up by one commit is free at the next one, can be cut off by it, and is gone from both meta pages with the one after.
    private const int LastCommits = 3;

    // Room for the branches above the leaves that move.
    private const int SpareShare = 64, LeastSparePages = 32;

    // Freeing a page takes the disk about a quarter of the time of writing one.
    private const int CutPerMovedPage = 4;

    private readonly BatchingBackend _backend;
    private readonly BoltPacker _packer = new();
    private readonly int _pagesPerStep;
    private readonly long _keepFreeBytes;
    private readonly bool _isThorough;
    private long _roundBegan;
    private int _lastCommits;

    private Defragmentation(BatchingBackend backend, int pagesPerStep, long keepFreeBytes, bool isThorough)
    {
        (_backend, _pagesPerStep, _keepFreeBytes, _isThorough) = (backend, pagesPerStep, keepFreeBytes, isThorough);
        BeginRound();
    }

    /// <summary>Goes on until nothing is left to gain: also fills up pages that deletions left half empty.</summary>
    /// <param name="pagesPerStep">Pages that a step writes, about.</param>
    public static Defragmentation Thorough(BatchingBackend backend, int pagesPerStep) => new(backend, pagesPerStep, keepFreeBytes: 0, isThorough: true);

    /// <summary>Gives back what is free beyond some bytes, and reads no more of the file than it has to.</summary>
    /// <param name="pagesPerStep">Pages that a step writes, about.</param>
    /// <param name="keepFreeBytes">Free space that stays in the file, because the next writes will need it.</param>
    public static Defragmentation Quick(BatchingBackend backend, int pagesPerStep, long keepFreeBytes) => new(backend, pagesPerStep, keepFreeBytes, isThorough: false);

    /// <summary>Does the next part.</summary>
    /// <returns>False if that was the last one.</returns>
    /// <exception cref="IOException">The disk has no room, or refuses. Nothing is lost.</exception>
    public bool Step()
    {
        bool hasFound = _lastCommits == 0 && _backend.FindPages(_packer, _pagesPerStep);
        _backend.MovePages(_packer);
        bool isCutting = _backend.CutFile((long)CutPerMovedPage * _pagesPerStep * _backend.PageSizeBytes);
        if (hasFound || ++_lastCommits < LastCommits || isCutting)
            return true;
        _backend.ReleasePages();
        if (!_isThorough || _roundBegan - _backend.SizeBytes < _backend.SizeBytes / SpareShare)
            return false;
        BeginRound();
        return true;
    }

    public void Dispose() => _packer.Dispose();

    private void BeginRound()
    {
        _lastCommits = 0;
        _roundBegan = _backend.SizeBytes;
        long used = _backend.LiveBytes;
        long spare = Math.Max(used / SpareShare, LeastSparePages * _backend.PageSizeBytes);
        _packer.Begin(used + spare + _keepFreeBytes, _isThorough ? 0 : used + _keepFreeBytes, _isThorough);
    }
}
