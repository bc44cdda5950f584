using Etcd.Foundation;

namespace Etcd.Server.Applying;

/// <summary>How far this member has applied its log. Written by the apply loop; any thread may read it.</summary>
internal sealed class AppliedPosition
{
    private ulong _index;
    private ulong _term;

    /// <summary>Everything up to here is applied and visible to readers.</summary>
    public ulong Index => Volatile.Read(ref _index);

    /// <summary>Term of the last applied entry. It may be ahead of <see cref="Index"/>.</summary>
    public ulong Term
    {
        get => Volatile.Read(ref _term);
        set => Volatile.Write(ref _term, value);
    }

    public void Publish(ulong index)
    {
        Invariant.Holds(index >= _index, $"the applied index goes back from {_index} to {index}");
        Volatile.Write(ref _index, index);
    }
}
