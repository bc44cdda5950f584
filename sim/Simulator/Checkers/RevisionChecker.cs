using Etcd.Protocol.Kv;
using Etcd.Simulation.Clients;
using Etcd.Simulation.Runs;

namespace Etcd.Simulation.Checkers;

/// <summary>Holds what clients were told against the log of revisions: acknowledged means there, once, and in real-time order; a
/// read shows exactly the revision that its header names.</summary>
internal sealed class RevisionChecker(RevisionLog log, Findings findings)
{
    public void Check(History history)
    {
        CheckContinuity();
        CheckValues(history);
        foreach (KvCall call in history.Calls.Where(static c => c.Response is not null))
            CheckAnswer(call);
        CheckOrder(history);
        foreach (PastRead read in history.Reads)
            CheckPast(read);
        foreach (PastKeyRead read in history.KeyReads)
            CheckPast(read);
    }

    private void CheckContinuity()
    {
        long expected = 2;
        foreach (LoggedRevision revision in log.Revisions)
        {
            if (revision.Revision != expected && expected > log.MissingUpTo)
                findings.Add("lost event", $"no member showed revision {expected}, but {revision.Revision} was shown by {revision.By}");
            expected = revision.Revision + 1;
        }
    }

    /// <summary>Every value is written by one call, so it comes up in one revision at most; with it we learn the fate of calls that
    /// were never answered.</summary>
    private void CheckValues(History history)
    {
        Dictionary<string, KvCall> writers = [];
        foreach (KvCall call in history.Calls)
        {
            foreach (KvStep step in call.Request.Then.Concat(call.Request.Else).Where(static s => s.Value is not null))
                writers[step.Value!] = call;
        }
        Dictionary<string, long> seen = [];
        foreach (LoggedRevision revision in log.Revisions)
        {
            foreach (LoggedChange change in revision.Changes.Where(static c => c.Value is not null && c.Key.StartsWith("k/", StringComparison.Ordinal)))
            {
                if (seen.TryGetValue(change.Value!, out long before) && before != revision.Revision)
                    findings.Add("applied twice", $"{change.Key}={change.Value} is in revision {before} and again in {revision.Revision}");
                seen[change.Value!] = revision.Revision;
                if (!writers.TryGetValue(change.Value!, out KvCall? writer))
                    findings.Add("invented value", $"{change.Key}={change.Value} in revision {revision.Revision} was never written");
                else if (writer.WasRefused)
                    findings.Add("refused but applied", $"revision {revision.Revision} is the effect of {writer}");
                else if (writer.Response is null)
                    writer.HappenedBefore(revision.FirstSeen);
            }
        }
    }

    private void CheckAnswer(KvCall call)
    {
        KvResponse response = call.Response!;
        IReadOnlyList<KvStep> steps = response.Succeeded ? call.Request.Then : call.Request.Else;
        foreach (KvStep put in steps.Where(static s => s.Action == KvAction.Put))
        {
            if (response.Revision <= log.MissingUpTo)
                continue;
            bool isThere = log.Find(response.Revision)?.Changes.Any(c => c.Key == put.Key && c.Value == put.Value) ?? false;
            if (!isThere)
                findings.Add("acknowledged write lost", $"{call}, but revision {response.Revision} is {RevisionLog.Words(log.Find(response.Revision)?.Changes ?? [])}");
        }
    }

    /// <summary>A call that begins after another ended sees at least its revision; a write gets a higher one.</summary>
    private void CheckOrder(History history)
    {
        KvCall[] answered = [.. history.Calls.Where(static c => c.Response is not null).OrderBy(static c => c.Returned)];
        int ended = 0;
        KvCall? highest = null;
        foreach (KvCall call in answered.OrderBy(static c => c.Invoked))
        {
            for (; ended < answered.Length && answered[ended].Returned < call.Invoked; ended++)
            {
                if (highest is null || answered[ended].Response!.Revision > highest.Response!.Revision)
                    highest = answered[ended];
            }
            if (highest is not null && call.Response!.Revision < highest.Response!.Revision)
                findings.Add("revision went back", $"{call} came after {highest}");
        }
    }

    private void CheckPast(PastRead read)
    {
        if (read.Revision <= log.MissingUpTo)
            return;
        if (read.Revision > log.Last)
        {
            findings.Add("read of nowhere", $"{read.Reader} read revision {read.Revision}, but the last one is {log.Last}");
            return;
        }
        Dictionary<string, KeyValue> found = read.Found.ToDictionary(static pair => pair.Key.ToStringUtf8());
        foreach (string key in log.Keys.Where(static k => k.StartsWith("k/", StringComparison.Ordinal)))
        {
            (long Revision, LoggedChange Change)? expected = log.At(key, read.Revision);
            if (log.MissingUpTo > (expected?.Revision ?? 1))
                continue;
            KeyValue? actual = found.GetValueOrDefault(key);
            string? value = expected?.Change.Value;
            if (value != actual?.Value.ToStringUtf8() || (actual is not null && (actual.ModRevision != expected!.Value.Revision || actual.Version != expected.Value.Change.Version)))
                findings.Add("wrong past", $"{read.Reader} read {key} at revision {read.Revision} as {actual?.Value.ToStringUtf8() ?? "nothing"} (mod {actual?.ModRevision}), it was {value ?? "nothing"} (mod {expected?.Revision})");
        }
    }

    private void CheckPast(PastKeyRead read)
    {
        if (log.At(read.Key, read.Revision) is not { } expected || expected.Revision < log.MissingUpTo)
            return;
        if (expected.Change.Value != read.Value)
            findings.Add("wrong past", $"{read.Reader} read {read.Key} at revision {read.Revision} as {read.Value ?? "nothing"}, it was {expected.Change.Value ?? "nothing"}");
    }
}
