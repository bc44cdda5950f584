using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Etcd.Cli.Text;
using Etcd.Foundation;
using Etcd.Foundation.Remedies;
using Etcd.Protocol.Archiving;
using Etcd.Restoring;

namespace Etcdctl.Commands.Archive;

/// <summary>The archive as the best informed of some members sees it, with the problems of all of them.</summary>
internal sealed class StatusReport
{
    /// <summary>A member reports a lag from this many milliseconds on, with a message that has this end.</summary>
    private const long LongestLagMs = 60_000;
    private const string LagMessageEnd = " cannot be restored yet";

    private readonly ArchiveStatusResponse _status;
    private readonly SharedProblem[] _problems;
    private readonly string[] _outdated;
    private readonly bool _isStarting, _hasAskedWriter, _keepsSettings, _keepsCas, _isFenced, _isForked;

    /// <param name="statuses">At least one has a URL.</param>
    public StatusReport(IReadOnlyList<ArchiveStatusResponse> statuses)
    {
        _status = statuses.Where(static one => one.Url.Length > 0)
            .MaxBy(static one => (one.Spans.LastOrDefault()?.ToRevision ?? 0, one.RestorableIndex, one.WriterId == one.Header.MemberId))!;
        _isStarting = _status.Spans.Count == 0 && statuses.All(static one => one.Starting || one.Problems.Count == 0);
        _hasAskedWriter = _status.WriterId == 0 || statuses.Any(one => one.Header.MemberId == _status.WriterId);
        (_keepsSettings, _keepsCas) = (statuses.Any(static one => one.KeepsSettings), statuses.Any(static one => one.KeepsCas));
        (_isFenced, _isForked) = (statuses.Any(static one => one.Fenced), statuses.Any(static one => one.Forked));
        _outdated = [.. statuses.Where(one => one.Problems.Any(fault => IsOutdated(one, fault))).Select(static one => one.Member)];
        _problems = [.. statuses
            .SelectMany(one => one.Problems.Where(fault => !IsOutdated(one, fault)).Concat(OtherSettingsOf(one))
                .Select(fault => (fault, one.Member)))
            .GroupBy(static each => each.fault, static each => each.Member)
            .Select(static same => new SharedProblem([.. same.Order(StringComparer.Ordinal)], same.Key.Message, same.Key.Fix))];
    }

    public bool IsHealthy => _problems.Length == 0 && _status.Spans.Count > 0 && _hasAskedWriter;

    /// <summary>The endpoints that did not respond.</summary>
    public IReadOnlyList<string> Silent { get; init; } = [];

    private long? RestoreSeconds => _status.LastProof is { Failure: "" } proof && !HasOutgrown(proof) ? (proof.TookMs / 1000) + 1 : null;

    /// <summary>An empty span stands for history that has vanished.</summary>
    private IEnumerable<(ArchiveSpan Before, ArchiveSpan After)> Gaps =>
        _status.Spans.Prepend(new ArchiveSpan()).Zip(_status.Spans)
            .Where((pair, i) => i == 0 ? _status.BeginsWithGap : pair.Second.FollowsGap);

    public string ToText(LocalTime zone)
    {
        var text = new StringBuilder();
        Line("archive", _status.Timeline == 0 ? _status.Url : $"{_status.Url}, timeline {_status.Timeline}");
        Line("status", IsHealthy ? "healthy"
            : _isFenced ? "fenced: this cluster takes no writes"
            : _isForked ? "forked: two clusters are running"
            : _status.AheadRevision > 0 ? $"ahead of member {_status.Member}"
            : _isStarting ? "starting: the first base is not complete"
            : _problems.Length > 0 ? "failing"
            : "unknown");
        Line("newest", _status.AheadRevision > 0 ? $"revision {_status.AheadRevision}"
            : _status.Spans is [.., var last] ? Moment(last.ToTime, last.ToRevision)
            : _isFenced ? "unknown: a fenced cluster does not follow the archive"
            : _status.Timeline == 0 ? "unknown: no member has found its timeline"
            : _status.Timeline == 1 ? "nothing can be restored"
            : "nothing can be restored from this timeline");
        if (_status.Spans is [var first, ..])
        {
            Line("oldest", Moment(first.FromTime, first.FromRevision));
            string[] gaps = [.. Gaps.Select(gap =>
                (gap.Before.ToTime == 0 ? "everything up" : Moment(gap.Before.ToTime, gap.Before.ToRevision))
                + $" to {Moment(gap.After.FromTime, gap.After.FromRevision)}")];
            foreach (string gap in gaps.DefaultIfEmpty("none"))
                Line("gaps", gap);
            Line("bases", $"{_status.Bases}, the last of {Time(_status.LastBaseTime)}");
        }
        if (_status.Timeline > 1)
            Line("earlier", ShellLine.Of($"for the moments of earlier timelines, run: etcdutl archive list {_status.Url}"));
        Line("lag", Duration(_status.LagMs));
        Line("proof", ProofText());
        if (RestoreSeconds is { } seconds)
        {
            ArchiveProof proof = _status.LastProof;
            long newer = _status.Spans is [.., var newestSpan] ? newestSpan.ToRevision - proof.Revision : 0;
            string more = newer > 0 ? $", plus the time for the {newer} revisions since" : "";
            Line("restore", $"takes about {Duration(seconds * 1000)} on a machine like {proof.Member}, going by that proof{more}");
        }
        else if (_status.LastProof is { Failure: "" })
        {
            Line("restore", "its time is unknown until the next proof, because most revisions are newer than the last");
        }
        if (_keepsSettings)
            Line("CAs", _keepsCas ? "in the archive, encrypted" : "not in the archive, which is not encrypted: keep a copy of --ca-dir");
        Line("writer", _status.Writer.Length > 0 ? _status.Writer : "none yet");
        if (!_hasAskedWriter)
            Line("unknown", "the writer did not respond; only it reports missing objects and problems with bases, proofs and retention");
        if (Silent.Count > 0)
            Line("unknown", $"no response from {string.Join(", ", Silent)}");
        foreach (string member in _outdated)
            Line("note", $"{member} does not follow the archive, which other members keep current; `etcdctl doctor` checks that member");
        foreach (SharedProblem problem in _problems)
        {
            Line("problem", $"{string.Join(", ", problem.Members)}: {problem.Message}");
            Line("fix", problem.Fix);
        }
        return text.ToString();

        // The texts come from the cluster, and a terminal obeys control characters.
        void Line(string name, string value) =>
            text.Append(name.PadRight(9)).Append(TerminalText.Printable(value))
                .Append('\n');

        string Time(long milliseconds) => zone.Print(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds));

        string Moment(long milliseconds, long revision) => $"{Time(milliseconds)} (revision {revision})";

        string ProofText() => _status.LastProof switch
        {
            null => _status.ProofIntervalMs == 0 ? "switched off" : "none yet",
            { Failure: "" } proof => $"passed for {Moment(proof.Time, proof.Revision)}, by {proof.Member} in {Duration(proof.TookMs)}",
            var proof => $"failed for {Moment(proof.Time, proof.Revision)}; "
                + (proof.LastPassedTime == 0 ? "none has passed" : $"last passed for {Time(proof.LastPassedTime)}"),
        };
    }

    public string ToJson() => JsonOutput.Line(json =>
    {
        json.WriteBoolean("healthy", IsHealthy);
        if (_isFenced || _isForked)
            json.WriteBoolean(_isFenced ? "fenced" : "forked", value: true);
        json.WriteString("url", _status.Url);
        json.WriteNumber("timeline", _status.Timeline);
        json.WriteString("writer", _status.Writer);
        json.WriteBoolean("writerAsked", _hasAskedWriter);
        json.WriteNumber("lagSeconds", _status.LagMs / 1000.0);
        WriteMoments(json);
        json.WriteNumber("bases", _status.Bases);
        WriteTime(json, "lastBase", _status.LastBaseTime);
        WriteProof(json);
        if (RestoreSeconds is { } seconds)
            json.WriteNumber("restoreSeconds", seconds);
        if (_keepsSettings)
            json.WriteBoolean("keepsCas", _keepsCas);
        WriteProblems(json);
    }, JavaScriptEncoder.UnsafeRelaxedJsonEscaping);

    private static string Duration(long milliseconds) =>
        GoDuration.Format(TimeSpan.FromMilliseconds(milliseconds < 10_000 ? milliseconds : milliseconds / 1000 * 1000));

    private static void WriteTime(Utf8JsonWriter json, string name, long milliseconds)
    {
        if (milliseconds != 0)
            json.WriteString(name, DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).UtcDateTime);
    }

    private static void WriteMoment(Utf8JsonWriter json, string name, long milliseconds, long revision)
    {
        json.WriteStartObject(name);
        WriteTime(json, "time", milliseconds);
        json.WriteNumber("revision", revision);
        json.WriteEndObject();
    }

    /// <summary>Whether a member reports a lag only because it has not seen the archive grow, as when its disk hangs.</summary>
    private bool IsOutdated(ArchiveStatusResponse other, ArchiveFault fault) =>
        fault.Message.EndsWith(LagMessageEnd, StringComparison.Ordinal) && _status.LagMs < LongestLagMs
        && _status.RestorableIndex > other.RestorableIndex;

    private IEnumerable<ArchiveFault> OtherSettingsOf(ArchiveStatusResponse other)
    {
        if (other.Url.TrimEnd('/') != _status.Url.TrimEnd('/'))
        {
            string message = other.Url.Length > 0 ? $"archives to {other.Url}" : "runs without --archive-url";
            yield return new ArchiveFault { Message = message, Fix = "give all members the same --archive-url" };
        }
        else if (other.HasRetentionMs && _status.HasRetentionMs && other.RetentionMs != _status.RetentionMs)
        {
            yield return new ArchiveFault
            {
                Message = $"has --archive-retention {Duration(other.RetentionMs)}, and {_status.Member} {Duration(_status.RetentionMs)}",
                Fix = "give all members the same: whichever writes the archive deletes by its own",
            };
        }
    }

    private void WriteMoments(Utf8JsonWriter json)
    {
        if (_status.Spans.Count > 0)
        {
            WriteMoment(json, "newest", _status.Spans[^1].ToTime, _status.Spans[^1].ToRevision);
            WriteMoment(json, "oldest", _status.Spans[0].FromTime, _status.Spans[0].FromRevision);
        }
        json.WriteObjects("gaps", Gaps, gap =>
        {
            (ArchiveSpan before, ArchiveSpan after) = gap;
            WriteMoment(json, "from", before.ToTime, before.ToRevision);
            WriteMoment(json, "to", after.FromTime, after.FromRevision);
        });
    }

    /// <summary>As in a new cluster, whose first proof is of an empty database.</summary>
    private bool HasOutgrown(ArchiveProof proof) =>
        _status.LastBaseTime > proof.Time && _status.Spans is [.., var newest] && newest.ToRevision > 2 * proof.Revision;

    private void WriteProof(Utf8JsonWriter json)
    {
        if (_status.LastProof is not { } proof)
            return;
        json.WriteStartObject("lastProof");
        json.WriteBoolean("passed", proof.Failure.Length == 0);
        WriteTime(json, "time", proof.Time);
        json.WriteNumber("revision", proof.Revision);
        json.WriteString("member", proof.Member);
        json.WriteNumber("tookSeconds", proof.TookMs / 1000.0);
        WriteTime(json, "lastPassed", proof.LastPassedTime);
        json.WriteEndObject();
    }

    private void WriteProblems(Utf8JsonWriter json) => json.WriteObjects("problems", _problems, problem =>
    {
        json.WriteStrings("members", problem.Members);
        json.WriteString("message", problem.Message);
        json.WriteString("fix", problem.Fix);
    });

    private sealed record SharedProblem(string[] Members, string Message, string Fix) : Problem(Message, Fix);
}
