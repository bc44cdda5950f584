using Etcd.Api.Pipeline;
using Etcd.Foundation;
using Etcd.Server;
using Etcd.Store.Auth;
using Etcd.Store.Watch;

namespace Etcd.Console.Live;

/// <summary>Who watches what on this member, and how far behind; <c>web/console/src/pages/Watches.tsx</c> reads it.</summary>
/// <remarks>Users with the root role see all watches, others their own.</remarks>
internal sealed class WatchList(IMember member)
{
    private const int MostWatches = 200, MostKeyBytes = 256, MostProgramCharacters = 60;

    public Task HandleAsync(HttpCall call)
    {
        Identity visitor = call.Caller is { } user ? new Identity(user.Name, user.AuthRevision) : Identity.None;
        bool seesAll = member.Auth.Current.CheckAdmin(visitor) is null;
        IReadOnlyList<WatchReport> watches = member.Kv.Watches.Report(client => seesAll || (client.User.Length > 0 && client.User == visitor.UserName), MostWatches, out int count);
        return JsonAnswer.SendAsync(call.Context, json =>
        {
            json.WriteBoolean("all", seesAll);
            json.WriteNumber("count", count);
            json.WriteObjects("watches", watches, watch =>
            {
                json.WriteString("address", watch.Client.Address);
                json.WriteString("user", watch.Client.User);
                json.WriteString("program", watch.Client.Program.AsSpan(0, Math.Min(watch.Client.Program.Length, MostProgramCharacters)));
                json.WriteBase64String("key", Beginning(watch.Key));
                json.WriteBase64String("end", Beginning(watch.RangeEnd));
                json.WriteNumber("behind", watch.RevisionsBehind);
                json.WriteBoolean("compacted", watch.IsCompacted);
            });
        });
    }

    private static ReadOnlySpan<byte> Beginning(ReadOnlyMemory<byte> key) => key.Span[..Math.Min(key.Length, MostKeyBytes)];
}
