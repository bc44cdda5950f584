using System.Buffers;
using System.Globalization;
using System.Text.Json;
using Etcd.Api.Pipeline;
using Etcd.Foundation;
using Etcd.Foundation.Metrics;
using Etcd.Protocol.Errors;
using Etcd.Raft;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary><c>/debug/vars</c>: a few numbers as JSON, under the names that Go's expvar gives them.</summary>
/// <remarks>The numbers are public, like the metrics: other members' consoles and doctor read them. The command line is not.</remarks>
internal sealed class DebugVars(IMember member, Callers callers, IReadOnlyList<string> commandLine)
{
    // The page is asked when something is wrong, so it does not wait for a thread that may be stuck.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    public async Task HandleAsync(HttpContext context)
    {
        bool showsCommandLine = await callers.MaySeeAllAsync(HttpCall.Of(context));
        RaftStatus? raft = await AskRaftAsync(context.RequestAborted);
        context.Response.ContentType = "application/json; charset=utf-8";
        Write(context.Response.BodyWriter, showsCommandLine ? commandLine : [], raft);
        await context.Response.BodyWriter.FlushAsync(context.RequestAborted);
    }

    private void Write(IBufferWriter<byte> output, IReadOnlyList<string> arguments, RaftStatus? raft)
    {
        using var json = new Utf8JsonWriter(output, new JsonWriterOptions { Indented = true });
        json.WriteStartObject();
        json.WriteStrings("cmdline", arguments);
        json.WriteNumber("file_descriptor_limit", ProcessMetrics.FileLimit);
        WriteMemory(json);
        WriteRaft(json, raft);
        json.WriteEndObject();
    }

    private static void WriteMemory(Utf8JsonWriter json)
    {
        json.WriteStartObject("memstats");
        json.WriteNumber("Alloc", GC.GetTotalMemory(forceFullCollection: false));
        json.WriteNumber("TotalAlloc", GC.GetTotalAllocatedBytes());
        json.WriteNumber("Sys", Environment.WorkingSet);
        json.WriteNumber("HeapSys", GC.GetGCMemoryInfo().TotalCommittedBytes);
        json.WriteNumber("NumGC", GC.CollectionCount(0));
        json.WriteEndObject();
    }

    private void WriteRaft(Utf8JsonWriter json, RaftStatus? raft)
    {
        json.WriteStartObject("raft.status");
        json.WriteString("id", Hex(member.MemberId));
        json.WriteNumber("term", member.RaftTerm);
        json.WriteString("vote", Hex(raft?.Basic.HardState.Vote ?? 0));
        json.WriteNumber("commit", member.CommittedIndex);
        json.WriteString("lead", Hex(member.LeaderId));
        json.WriteString("raftState", member.LeaderId == member.MemberId ? "StateLeader" : $"State{raft?.Basic.SoftState.Role ?? RaftRole.Follower}");
        json.WriteNumber("applied", member.AppliedIndex);
        json.WriteStartObject("progress");
        foreach (MemberProgress progress in raft?.Progress ?? [])
        {
            json.WriteStartObject(Hex(progress.Id));
            json.WriteNumber("match", progress.MatchIndex);
            json.WriteNumber("next", progress.NextIndex);
            json.WriteString("state", $"State{progress.State}");
            json.WriteEndObject();
        }
        json.WriteEndObject();
        json.WriteString("leadtransferee", Hex(raft?.Basic.LeadTransferee ?? 0));
        json.WriteEndObject();
    }

    /// <returns>Null if the member has stopped or does not say in time.</returns>
    private async Task<RaftStatus?> AskRaftAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await member.RaftStatusAsync(cancellationToken).WaitAsync(s_patience, cancellationToken);
        }
        catch (Exception problem) when (problem is EtcdException or TimeoutException)
        {
            return null;
        }
    }

    private static string Hex(ulong id) => id.ToString("x", CultureInfo.InvariantCulture);
}
