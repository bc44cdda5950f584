using Etcd.Foundation;

namespace Etcd.Http.Blocks;

/// <summary>Bytes in the order in which they will be sent.</summary>
internal struct BlockChain
{
    private Block? _first;
    private Block? _last;

    public readonly bool IsEmpty => _first is null;

    public readonly Block? First => _first;

    public readonly Block? Last => _last;

    public void Append(Block block)
    {
        Invariant.Holds(block.IsInUse && block.Next is null && block != _last, "a block is in one chain, and not in the pool");
        if (_last is null)
            _first = block;
        else
            _last.Next = block;
        _last = block;
    }

    /// <summary>Moves all blocks of <paramref name="other"/> to the end of this chain.</summary>
    public void TakeAll(ref BlockChain other)
    {
        if (other._first is null)
            return;
        if (_last is null)
            _first = other._first;
        else
            _last.Next = other._first;
        _last = other._last;
        other = default;
    }

    public Block RemoveFirst()
    {
        Block first = _first!;
        _first = first.Next;
        if (_first is null)
            _last = null;
        first.Next = null;
        return first;
    }

    public void Release()
    {
        while (_first is not null)
            RemoveFirst().Release();
    }
}
