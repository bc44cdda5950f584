using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>The v2 store refused something that was done on behalf of a request; answered as <c>/v2/keys</c> answers it.</summary>
internal sealed class V2StoreException(V2Error error) : Exception(error.Message)
{
    public V2Error Error { get; } = error;
}
