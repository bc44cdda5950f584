using System.Text;
using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Store.Backend;

namespace Etcd.Server.Repairing;

/// <summary>What a member does about damage when no other can help, and how it tells its operator.</summary>
internal sealed class LocalRepair(BatchingBackend backend, MemberOptions options, Logger log)
{
    private const int MostNamed = 100;

    private readonly DatabaseDamage _damage = new(backend);

    /// <returns>True if there were any.</returns>
    public bool CorrectFlippedBits()
    {
        IReadOnlyList<long> offsets = _damage.CorrectFlippedBits();
        ReportCorrected(offsets);
        return offsets.Count > 0;
    }

    public void ReportCorrected(IReadOnlyList<long> offsets)
    {
        if (offsets.Count == 0)
            return;
        log.Error(
            "found damage in the database, and corrected it by its checksums", ("path", options.DatabasePath),
            ("flipped-bits", offsets.Count), ("keys", Names(_damage.KeysAt(offsets))), ("fix", "check this machine's disk and memory"));
    }

    /// <summary>Only for a lone member: one that skips what it cannot read would differ from the others.</summary>
    /// <inheritdoc cref="DatabaseDamage.Quarantine" path="/param"/>
    /// <returns>False unless the damage is in the values of records.</returns>
    public bool TryQuarantine(Func<KeyAtRevision, bool> isKnown)
    {
        try
        {
            return _damage.Quarantine(isKnown);
        }
        catch (CorruptException)
        {
            return false;
        }
    }

    /// <summary>Names the keys in quarantine, if there are any.</summary>
    public void ReportQuarantine()
    {
        if (_damage.ListQuarantined() is not [.., var last] records)
            return;
        log.Error(
            "records of these keys are damaged and are not served; snapshots fail while they are stored", ("keys", Names(records)),
            ("records", records.Count),
            ("fix", $"put or delete each key that cannot be read, then run `etcdctl compact` with a revision after that and after {last.Revision}"));
    }

    private static IReadOnlyList<string> Names(IEnumerable<KeyAtRevision> records) =>
        [.. records.Select(static record => Encoding.UTF8.GetString(record.Key)).Distinct().Take(MostNamed)];
}
