using System.Globalization;
using System.Text;
using Etcd.Api.Pipeline;
using Etcd.Audit.Records;
using Etcd.Foundation.Diagnostics;
using Etcd.Http;
using Etcd.Protocol.Errors;
using Etcd.Server;
using Microsoft.AspNetCore.Http;

namespace Etcd.Api.Http;

/// <summary><c>/debug/pprof/</c> (<c>--enable-pprof</c>): what people look up in Go's profiles, as this runtime knows it. As text, because the files that
/// <c>go tool pprof</c> reads describe a Go program.</summary>
internal sealed class ProfileEndpoints(IMember member, Callers callers, IReadOnlyList<string> commandLine, TimeProvider clock)
{
    private const string Root = "/debug/pprof";
    private const int MostSeconds = 300;

    private const string Index = """
        profile?seconds=N   CPU time of every thread within N seconds (5 without N): those named etcd-* do the member's work
        goroutine           all threads, their CPU time since the start, and what each waits for
        heap                what the memory of the process is used for; heap?gc=1 collects garbage first
        cmdline             how the process was started, without secrets

        """;

    public HttpRoute Route => new(Root, call => HandleAsync(call.Context))
    {
        Right = async call => !member.Auth.Current.Enabled || await callers.IsRootAsync(call) ? null : EtcdError.PermissionDenied,
        Cost = Costs.Small,
        Verb = Verbs.Debug,
        IsPrefix = true,
        Reject = static (call, _) =>
            PlainReply.ErrorAsync(call.Context, StatusCodes.Status401Unauthorized, "profiles need the role root: add --user root to curl"),
    };

    private async Task HandleAsync(HttpContext context)
    {
        context.Request.Path.StartsWithSegments(Root, StringComparison.Ordinal, out PathString name);
        await (name.Value?.Trim('/') switch
        {
            "" or null => PlainReply.TextAsync(context, Index),
            "profile" => ProfileAsync(context),
            "goroutine" or "threads" or "threadcreate" => PlainReply.TextAsync(context, Print(WorkingThreads.Read())),
            "heap" or "allocs" => PlainReply.TextAsync(context, MemoryReport.Print(collectsFirst: context.Request.Query["gc"].FirstOrDefault() is not (null or "" or "0"))),
            "cmdline" => PlainReply.TextAsync(context, string.Join('\n', commandLine) + "\n"),
            _ => PlainReply.NotFoundAsync(context),
        });
    }

    private async Task ProfileAsync(HttpContext context)
    {
        string text = context.Request.Query["seconds"].FirstOrDefault() ?? "5";
        if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int seconds) || seconds is 0 or > MostSeconds)
        {
            await PlainReply.ErrorAsync(context, StatusCodes.Status400BadRequest, $"seconds must be a number from 1 to {MostSeconds}");
            return;
        }
        Dictionary<string, WorkingThread> before = WorkingThreads.Read().ToDictionary(static thread => thread.Id, StringComparer.Ordinal);
        await Task.Delay(TimeSpan.FromSeconds(seconds), clock, context.RequestAborted);
        IEnumerable<WorkingThread> busy = WorkingThreads.Read()
            .Select(thread => thread with { CpuTime = thread.CpuTime - (before.TryGetValue(thread.Id, out WorkingThread? earlier) ? earlier.CpuTime : TimeSpan.Zero) })
            .Where(static thread => thread.CpuTime > TimeSpan.Zero);
        await PlainReply.TextAsync(context, Print(busy));
    }

    private static string Print(IEnumerable<WorkingThread> threads)
    {
        var text = new StringBuilder("CPU seconds  state  thread                     waits in\n");
        foreach (WorkingThread thread in threads.OrderByDescending(static thread => thread.CpuTime))
            text.Append(string.Create(CultureInfo.InvariantCulture, $"{thread.CpuTime.TotalSeconds,11:0.00}  {thread.State,-5}  {$"{thread.Name} ({thread.Id})",-25}  {thread.WaitsIn}").TrimEnd()).Append('\n');
        return text.ToString();
    }
}
