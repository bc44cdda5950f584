using Etcd.Foundation;

namespace Etcd.Server.Applying;

/// <summary>How far this member has applied its log. Written by the apply loop; any thread may read it.</summary>
internal sealed class AppliedPosition
{
    private ulong _index;
    private ulong _term;
    private ulong _firstOfTerm;
    private ulong _snapshotIndex;

    /// <summary>Everything up to here is applied and visible to readers.</summary>
    public ulong Index => Volatile.Read(ref _index);

    /// <summary>Term of the last applied entry. It may be ahead of <see cref="Index"/>.</summary>
    public ulong Term => Volatile.Read(ref _term);

    /// <summary>The first index that this run has applied in <see cref="Term"/>. It changes before the term does.</summary>
    public ulong FirstOfTerm => Volatile.Read(ref _firstOfTerm);

    /// <summary>Of the last snapshot that this run has received and applied; 0 before the first.</summary>
    public ulong SnapshotIndex
    {
        get => Volatile.Read(ref _snapshotIndex);
        set => Volatile.Write(ref _snapshotIndex, value);
    }

    /// <summary>Notes the term of the entry or snapshot that was just applied.</summary>
    public void NoteTerm(ulong term, ulong index)
    {
        if (term == _term)
            return;
        Volatile.Write(ref _firstOfTerm, index);
        Volatile.Write(ref _term, term);
    }

    public void Publish(ulong index)
    {
        Invariant.Holds(index >= _index, $"the applied index goes back from {_index} to {index}");
        Volatile.Write(ref _index, index);
    }
}
