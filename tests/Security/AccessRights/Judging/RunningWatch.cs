using AccessRights.Sending;
using Etcd.Protocol.Rpc;
using Etcd.Simulation.Model;
using Google.Protobuf;

namespace AccessRights.Judging;

/// <summary>A watch that was created. Each change in its range must bring an event or a cancellation, so it is read only then.</summary>
internal sealed class RunningWatch(Door door, Login who, WatchCreateRequest request, IAsyncEnumerator<IMessage> responses, History history)
    : IAsyncDisposable
{
    private readonly int _firstMoment = history.Moments.Count - 1;
    private long _nextRevision = request.StartRevision > 0 ? request.StartRevision : history.Now.Keys.Revision + 1;

    /// <summary>Reads and judges the responses that are due.</summary>
    /// <returns>False if the watch has been canceled.</returns>
    public async Task<bool> FollowAsync()
    {
        while (history.ChangedFrom(_nextRevision).Any(IsWatched))
        {
            Assert.True(await responses.MoveNextAsync(), $"{door.Name}: the stream of {request} has ended");
            var response = (WatchResponse)responses.Current;
            if (Judge(response) is { } wrong)
                Assert.Fail($"{door.Name}: {wrong}\n{who}\n{request}\n{response}");
            if (response.Canceled)
                return false;
            _nextRevision = response.Events.LastOrDefault()?.Kv.ModRevision + 1 ?? _nextRevision;
        }
        _nextRevision = history.Now.Keys.Revision + 1;
        return true;
    }

    public ValueTask DisposeAsync() => responses.DisposeAsync();

    private bool IsWatched(ByteString key) => new KeyInterval(key, ByteString.Empty).IsWithin([new(request.Key, request.RangeEnd)]);

    private string? Judge(WatchResponse response)
    {
        List<Moment> since = history.Moments[_firstMoment..];
        bool IsClosed(Moment moment) => door.IsClosedFor("Watch/Watch", moment.Access);

        return response switch
        {
            { Canceled: true } when since.Exists(IsClosed) => null,
            { Canceled: true } when AccessJudge.FindDenial(response.CancelReason) is null => "a watch is canceled without a denial",
            { Canceled: true } => StreamJudge.JudgeCancellation(since, untilCreated: 1, who, request, response),
            { Events.Count: > 0 } when IsClosed(history.Now) => "a closed door shows an event",
            _ when !History.KeysIn(response).All(IsWatched) => "an event is outside the watched range",
            _ => StreamJudge.JudgeEvents(since, who, request, response),
        };
    }
}
