using Etcd.Simulation.Runs;
using Etcd.Store.Mvcc;

namespace Etcd.Simulation.Checkers;

/// <summary>Members that hash the same revision with the same compaction must get the same.</summary>
internal sealed class HashChecker(Findings findings)
{
    private readonly Dictionary<(long Revision, long Compacted), (uint Hash, string By)> _known = [];
    private (long Compacted, string By)? _settled;

    public int Compared { get; private set; }

    /// <summary>Members that have settled have compacted alike, too.</summary>
    /// <param name="compacted">Not that of a hash: for a compaction's revision, members that ran it name the compaction before.</param>
    public void AddSettled(string member, long compacted)
    {
        _settled ??= (compacted, member);
        if (_settled.Value.Compacted != compacted)
            findings.Add("compaction differs", $"{_settled.Value.By} is compacted at {_settled.Value.Compacted}, {member} at {compacted}");
    }

    public void Add(string member, in KeyValueHash hash)
    {
        (long, long) at = (hash.Revision, hash.CompactRevision);
        if (!_known.TryGetValue(at, out (uint Hash, string By) known))
        {
            _known[at] = (hash.Hash, member);
            return;
        }
        Compared += known.By == member ? 0 : 1;
        if (known.Hash != hash.Hash)
            findings.Add("hash differs", $"revision {hash.Revision}, compacted at {hash.CompactRevision}: {known.By} has {known.Hash}, {member} has {hash.Hash}");
    }
}
