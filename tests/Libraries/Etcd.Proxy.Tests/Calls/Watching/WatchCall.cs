using Etcd.Protocol.Rpc;
using Etcd.Proxy.Calls.Watching;
using Google.Protobuf;

namespace Etcd.Proxy.Tests.Calls.Watching;

/// <summary>A client's Watch call.</summary>
internal sealed class WatchCall(SharedWatches shared, string token = "", bool isSlow = false)
    : PlayedCall<WatchResponse>(shared.Methods.Single(), WatchResponse.Parser, token, isSlow)
{
    public void Create(string key, Action<WatchCreateRequest>? change = null)
    {
        var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8(key) };
        change?.Invoke(create);
        Send(new WatchRequest { CreateRequest = create });
    }
}
