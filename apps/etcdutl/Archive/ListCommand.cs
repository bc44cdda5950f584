using System.Text.Json;
using Etcd.Archive;
using Etcd.Archive.Format;
using Etcd.Archive.Reading;
using Etcd.Cli;
using Etcd.Foundation;
using Etcd.Restoring;

namespace Etcdutl.Archive;

/// <summary><c>archive list</c>.</summary>
internal static class ListCommand
{
    private const string NotChecked = "not checked: the contents of the objects; etcdutl archive verify reads them";

    public static Command Create() => new()
    {
        Use = "list <url>",
        Short = "Shows the moments that can be restored, the gaps, the bases and the last proof",
        Run = RunAsync,
    };

    private static async Task RunAsync(Invocation invocation)
    {
        MomentFlags.RequireArguments(invocation, 1, "etcdutl archive list URL");
        invocation.RequireSimpleOrJson();
        using OpenArchive archive = await OpenArchive.OpenAsync(invocation, invocation.Arguments[0]);
        archive.Progress.Show(static () => "listing the archive's objects");
        List<Timeline> timelines = [];
        foreach (Timeline each in archive.Timelines)
            timelines.Add(await Inventory.TakeAsync(each, invocation.Interrupted));
        archive.Progress.Hide();
        if (invocation.WritesJson)
            invocation.ResultOutput().Write([.. ToJson(archive.Store.Url, timelines).Span, (byte)'\n']);
        else
            invocation.Terminal.Out.WriteLine(string.Join('\n', timelines.SelectMany(each => Describe(each, archive.Time)).Append(NotChecked)));
        if (timelines.Exists(static each => each.Damage.Count > 0))
            invocation.End(CommandOutcome.Failed());
    }

    private static IEnumerable<string> Describe(Timeline timeline, LocalTime time)
    {
        yield return $"timeline {timeline.Name.Number}, cluster {timeline.Name.ClusterId:x}";
        foreach (RecoverableSpan span in timeline.Spans)
        {
            if (span.FollowsGap)
                yield return "  gap          the writes between these spans are not in the archive";
            Mark from = span.From.Time < span.To.Time ? LocalTime.RoundUp(span.From) : span.From;
            yield return $"  recoverable  {time.Print(from)} to {time.Print(span.To)}";
        }
        if (EndsInGap(timeline))
            yield return $"  gap          up to {time.Print(timeline.Head.Mark)}: no base has been completed since";
        foreach (BaseHeader each in timeline.Bases)
            yield return $"  base         {time.Print(each.Mark)}, {ByteCount.Format((ulong)(each.DatabaseBytes + each.V2Bytes))}";
        yield return "  last proof   " + timeline.LastProof switch
        {
            null => "none yet",
            { Failure: "" } proof => $"passed at {time.Print(proof.Mark)}",
            var proof => $"FAILED at {time.Print(proof.Mark)}: {proof.Failure}",
        };
        foreach (ArchiveException damage in timeline.Damage)
            yield return $"  damage       {damage.Message}";
    }

    private static bool EndsInGap(Timeline timeline) => !timeline.Bases.Any(each => each.Anchor.ChainStart == timeline.Head.ChainStart);

    private static ReadOnlyMemory<byte> ToJson(string url, List<Timeline> timelines) => JsonOutput.Object(json =>
    {
        json.WriteString("url", url);
        json.WriteObjects("timelines", timelines, timeline => Write(json, timeline));
    });

    private static void Write(Utf8JsonWriter json, Timeline timeline)
    {
        json.WriteNumber("number", timeline.Name.Number);
        json.WriteString("id", timeline.Name.Id);
        json.WriteString("clusterId", $"{timeline.Name.ClusterId:x}");
        json.WriteObjects("spans", timeline.Spans, span =>
        {
            Write(json, "from", span.From);
            Write(json, "to", span.To);
            json.WriteBoolean("followsGap", span.FollowsGap);
        });
        json.WriteBoolean("endsInGap", EndsInGap(timeline));
        json.WriteObjects("bases", timeline.Bases, each =>
        {
            json.WriteString("name", each.Name);
            Write(json, "at", each.Mark);
            json.WriteNumber("bytes", each.DatabaseBytes + each.V2Bytes);
        });
        json.WriteObjects("damage", timeline.Damage, damage => json.WriteString("message", damage.Message));
        if (timeline.LastProof is not { } proof)
        {
            json.WriteNull("lastProof");
            return;
        }
        json.WriteStartObject("lastProof");
        Write(json, "at", proof.Mark);
        json.WriteBoolean("passed", proof.Failure.Length == 0);
        json.WriteString("failure", proof.Failure);
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string name, Mark mark)
    {
        json.WriteStartObject(name);
        json.WriteString("time", mark.Time.UtcDateTime);
        json.WriteNumber("revision", mark.Revision);
        json.WriteEndObject();
    }
}
