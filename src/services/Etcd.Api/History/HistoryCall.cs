using Etcd.Api.Pipeline;
using Etcd.Api.Services;
using Etcd.Archive;
using Etcd.Grpc.Server;
using Etcd.Protocol.Errors;
using Etcd.Protocol.History;
using Etcd.Protocol.Wire;
using Etcd.Server;
using Etcd.Server.Archiving;
using Etcd.Store.Auth;
using Etcd.Store.Mvcc;
using Google.Protobuf;

namespace Etcd.Api.History;

/// <summary>One call of historypb.History. It sends nothing after its caller has lost the right to the keys.</summary>
internal sealed class HistoryCall(ServerCall call, IMember member, Callers callers, TimeProvider clock)
{
    private static readonly TimeSpan s_progressInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>A client that reads nothing for so long loses its replay, if another one waits.</summary>
    private static readonly TimeSpan s_longestStall = TimeSpan.FromSeconds(20);

    private AuthView? _checked;

    public ServerCall Call => call;

    public string User => call.Caller?.Name ?? "";

    /// <summary>Afterwards the member has every write that was acknowledged before the call.</summary>
    public async Task BeginAsync()
    {
        if (RequestValidation.Range(call.Message.Span) is { } invalid)
            throw new EtcdException(invalid);
        await member.ReadBarrierAsync(call.CancellationToken);
        await CheckRightAsync();
    }

    public async Task CheckRightAsync()
    {
        AuthView view = member.Auth.Current;
        if (!ReferenceEquals(view, _checked) && (view.Enabled || _checked is not null)
            && await ReadRights.RecheckAsync(member, callers, call, RequestOpKind.Range, call.Message) is { } denial)
        {
            throw new EtcdException(denial);
        }
        _checked = view;
    }

    /// <param name="replay">The one that the call holds meanwhile.</param>
    public async Task SendAsync(IMessage response, HistoryReplay? replay = null)
    {
        await CheckRightAsync();
        call.WriteMessage(response);
        Task sending = call.Memory.FlushAsync(response.CalculateSize()).AsTask();
        while (replay is not null && !await EndsWithinAsync(sending, s_longestStall))
        {
            if (replay.IsInTheWay)
                call.CutOff();
        }
        await sending;
    }

    /// <summary>Reports a replay's progress until it has its result.</summary>
    public async Task<T> WaitAsync<T>(HistoryReplay replay, Task<T> result, Func<SearchProgress, IMessage> toResponse)
    {
        while (!await EndsWithinAsync(result, s_progressInterval))
            await SendAsync(toResponse(replay.Progress), replay);
        return await result;
    }

    /// <summary>The cause names the archive, so only root is told it.</summary>
    public string Explain(ArchiveException failure)
    {
        member.History!.Log(failure, User);
        return member.Auth.Current is { Enabled: true } view && !view.HasRole(User, Identity.Server.UserName)
            ? "the member could not read its archive; its log has the cause"
            : $"{failure.Message}; to fix it: {failure.Fix}";
    }

    private async Task<bool> EndsWithinAsync(Task task, TimeSpan time)
    {
        await task.WaitAsync(time, clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }
}
