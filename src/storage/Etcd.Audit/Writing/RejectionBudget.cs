using System.Globalization;
using Etcd.Audit.Format;
using Etcd.Audit.Records;
using Etcd.Protocol.Requests;

namespace Etcd.Audit.Writing;

/// <summary>Limits the bytes that rejected calls take in the log, so that a flood of them cannot rotate the history away. Calls past the
/// limit are counted by verb and caller. Thread-safe.</summary>
internal sealed class RejectionBudget
{
    /// <summary>That is about 30,000 ordinary lines, and a tenth of a file.</summary>
    internal const int BurstBytes = 10 << 20;

    /// <summary>At this rate, a flood needs months to fill the ten files that <c>etcd init</c> keeps.</summary>
    private const int BytesPerSecond = 32;

    /// <summary>What a line has besides its subject.</summary>
    private const int LineBytes = 300;

    /// <summary>Further callers of a period are counted together, under the verb of the first of them.</summary>
    private const int MostCallers = 5;

    private readonly Lock _lock = new();
    private readonly Dictionary<(Verb Verb, Requester Caller), (AuditEvent Last, long Calls)> _counts = [];
    private (Verb, Requester)? _others;
    private long _bytesLeft = BurstBytes;

    /// <returns>False if the call was counted instead.</returns>
    public bool TrySpend(in AuditEvent happened, int subjectBytes)
    {
        lock (_lock)
        {
            if (_bytesLeft > 0)
            {
                _bytesLeft -= LineBytes + (KeyText.MaxGrowth * subjectBytes);
                return true;
            }
            Requester who = happened.Requester;
            (Verb Verb, Requester Caller) key = (happened.Verb, who with { Address = WithoutPort(who.Address) });
            if (_counts.Count >= MostCallers && !_counts.ContainsKey(key))
                key = _others ??= (happened.Verb, new Requester { Via = who.Via });
            _counts[key] = (happened with { Verb = key.Verb, Requester = key.Caller }, _counts.GetValueOrDefault(key).Calls + 1);
            return false;
        }
    }

    /// <summary>To be called once a second.</summary>
    public void Refill()
    {
        lock (_lock)
            _bytesLeft = Math.Min(BurstBytes, _bytesLeft + BytesPerSecond);
    }

    /// <summary>Ends a period.</summary>
    /// <returns>One line for each count, with the time and result of its last call.</returns>
    public List<(AuditEvent Happened, Subject Subject)> TakeCounts()
    {
        List<(AuditEvent, Subject)> lines = [];
        lock (_lock)
        {
            foreach ((AuditEvent last, long calls) in _counts.Values)
            {
                var subject = new Subject();
                subject.Begin(LineBytes);
                subject.Add(Detail.Count, calls.ToString(CultureInfo.InvariantCulture));
                lines.Add((last, subject));
            }
            _counts.Clear();
            _others = null;
        }
        return lines;
    }

    private static string? WithoutPort(string? address) => address?.LastIndexOf(':') is > 0 and var colon ? address[..colon] : address;
}
