using Etcd.Foundation.GoText;
using Etcd.Protocol.Rpc;
using Google.Protobuf;

namespace Etcd.Client;

/// <summary>Names the keys of a request, for a permission error. The server does not say which of them it has denied.</summary>
internal static class RequestKeys
{
    private const int MostNames = 5, MostKeyBytes = 200;

    /// <returns>Null if the request has no key.</returns>
    public static string? Name(IMessage request)
    {
        string[] names = [.. NamesIn(request).Distinct(StringComparer.Ordinal)];
        string rest = names.Length > MostNames ? $" and {names.Length - MostNames} more" : "";
        return names.Length < 2 ? names.FirstOrDefault() : $"at least one of {string.Join(", ", names.Take(MostNames))}{rest}";
    }

    private static IEnumerable<string> NamesIn(IMessage? request) => request switch
    {
        RangeRequest range => [Name(range.Key, range.RangeEnd)],
        PutRequest put => [Name(put.Key, ByteString.Empty)],
        DeleteRangeRequest delete => [Name(delete.Key, delete.RangeEnd)],
        WatchRequest { CreateRequest: { } watch } => [Name(watch.Key, watch.RangeEnd)],
        TxnRequest txn => txn.Compare.Select(static compare => Name(compare.Key, compare.RangeEnd))
            .Concat(txn.Success.Concat(txn.Failure).SelectMany(static operation => NamesIn(
                operation.RequestRange ?? operation.RequestPut ?? operation.RequestDeleteRange ?? (IMessage?)operation.RequestTxn))),
        _ => [],
    };

    private static string Name(ByteString key, ByteString end) => end.Span switch
    {
        [] => $"key {Quote(key)}",
        [0] => key.Span is [] or [0] ? "all keys" : $"keys from {Quote(key)} on",
        _ when end == KeyRange.PrefixEnd(key) => $"prefix {Quote(key)}",
        _ => $"keys from {Quote(key)} to {Quote(end)}",
    };

    private static string Quote(ByteString key) =>
        key.Length > MostKeyBytes ? GoQuote.Of(key.Span[..MostKeyBytes]) + "..." : GoQuote.Of(key.Span);
}
