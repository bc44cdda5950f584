namespace Etcd.Api.V2;

/// <summary>Names that a request to <c>/v2/keys</c> may use in its query or form.</summary>
internal enum V2Parameter
{
    Value,
    Ttl,
    Dir,
    PrevExist,
    PrevValue,
    PrevIndex,
    Refresh,
    NoValueOnSuccess,
    Recursive,
    Sorted,
    Quorum,
    Wait,
    WaitIndex,
    Stream,
}
