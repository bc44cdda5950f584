using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Etcd.Foundation;
using Etcd.Protocol.Rpc;
using Etcd.Protocol.Wire;
using Etcd.Store.Membership;
using Etcd.Store.V2;

namespace Etcd.Store.Apply;

/// <summary>Applies v2 requests: those of clients to the v2 store, and those by which members up to 3.5 publish themselves
/// and the cluster version.</summary>
internal sealed class V2Requests(V2Store store, ClusterRequests cluster)
{
    /// <summary>The value of a request. A large one stays in the entry's memory, so that the log and the store
    /// do not hold a copy each.</summary>
    /// <param name="encoded">The request as it is in its entry.</param>
    public static V2Text ValueOf(Request request, ReadOnlyMemory<byte> encoded)
    {
        const int MostOtherBytes = 256;
        if (request.Val.Length < V2Text.LargeBytes || !MemoryMarshal.TryGetArray(encoded, out ArraySegment<byte> memory))
            return request.Val;
        ReadOnlyMemory<byte> value = default;
        var reader = new WireReader(encoded.Span);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field == Request.ValFieldNumber && type == WireType.LengthDelimited)
                value = encoded[reader.ReadRange(type)];
            else
                reader.Skip(type);
        }
        // The entry may be a part of a larger message.
        return memory.Array!.Length - value.Length <= MostOtherBytes && Utf8.IsValid(value.Span) ? new V2Text(value) : request.Val;
    }

    /// <exception cref="InvariantException">A method or a publication that no etcd makes.</exception>
    public V2Result Apply(Request request, V2Text value, in ApplyContext context, out ApplyEffects effects)
    {
        effects = ApplyEffects.None;
        long now = context.UnixNanoseconds;
        if (request.HasMinIndex)
            store.RaiseIndex(request.MinIndex);
        switch (request.Method)
        {
            case "QGET":
                return store.Get(request.Path, request.Recursive, now);
            case "POST":
                return store.Create(request.Path, request.Dir, value, inOrder: true, ExpiryOf(request), now);
            case "PUT":
                return Put(request, value, context, out effects);
            case "DELETE" when request.PrevIndex > 0 || request.PrevValue.Length > 0:
                return store.CompareAndDelete(request.Path, request.PrevValue, request.PrevIndex, now);
            case "DELETE":
                return store.Delete(request.Path, request.Dir, request.Recursive, now);
            case "SYNC":
                store.DeleteExpired(request.Time, now);
                return default;
            default:
                throw new InvariantException($"v2 request {request.ID:x} has the unknown method \"{request.Method}\"");
        }
    }

    private V2Result Put(Request request, V2Text value, in ApplyContext context, out ApplyEffects effects)
    {
        effects = ApplyEffects.None;
        long now = context.UnixNanoseconds;
        V2Expiry expiry = ExpiryOf(request);
        bool isCompare = request.PrevIndex > 0 || request.PrevValue.Length > 0;
        if (request.HasPrevExist && !request.PrevExist)
            return store.Create(request.Path, request.Dir, value, inOrder: false, expiry, now);
        if (isCompare)
            return store.CompareAndSwap(request.Path, request.PrevValue, request.PrevIndex, value, expiry, now);
        if (context.IsFromGo && V2Updates.MayUpdateDirectory(request) && store.Peek(request.Path) is { IsDirectory: true }
            && MembershipV2.LoadVersion(store)?.Minor == 5)
        {
            // The next start cannot tell whose entry this was, so it must not read it.
            effects = ApplyEffects.SnapshotDue;
            return default;
        }
        if (request.HasPrevExist)
            return store.Update(request.Path, value, expiry, now);
        if (MembershipV2.TryParseAttributesPath(request.Path, out ulong memberId))
        {
            effects = Publish(memberId, request.Val, context);
            return default;
        }
        if (request.Path == MembershipV2.VersionPath)
        {
            effects = cluster.SetVersion(request.Val, context.InDatabase);
            return default;
        }
        return store.Set(request.Path, request.Dir, value, expiry, now);
    }

    private ApplyEffects Publish(ulong memberId, string json, in ApplyContext context)
    {
        try
        {
            StoredMember published = MemberJson.Decode(Encoding.UTF8.GetBytes(json), new StoredMember(memberId));
            return cluster.SetAttributes(memberId, published.Name, published.ClientUrls, context.InDatabase);
        }
        catch (FormatException e)
        {
            throw new InvariantException($"member {memberId:x} publishes attributes that cannot be read: {e.Message}");
        }
    }

    private static V2Expiry ExpiryOf(Request request) => new(request.Expiration, request.Refresh);
}
