using System.Globalization;
using Etcd.Protocol.Rpc;
using Etcd.Store.V2;

namespace Etcd.Api.V2;

/// <summary>What a request to <c>/v2/keys</c> asks for.</summary>
/// <param name="NoValueOnSuccess">Answer a write without its nodes.</param>
internal sealed record KeyRequest(Request Request, bool NoValueOnSuccess)
{
    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Whether the answer shows the nodes of what happened.</summary>
    public bool ShowsNodes(V2Event happened) =>
        !NoValueOnSuccess || happened.Action is not (V2Action.Set or V2Action.Create or V2Action.Update or V2Action.CompareAndSwap);

    public static bool AsksToWait(string query) =>
        TryReadFlag(V2Form.Read(ReadOnlySpan<byte>.Empty, query), V2Parameter.Wait, out bool? wait) && wait == true;

    /// <summary>Reads the parameters, in the order in which etcd complains about them.</summary>
    /// <param name="key">Decoded path after <c>/v2/keys</c>.</param>
    /// <param name="now">Unix nanoseconds: a time to live counts from here.</param>
    /// <returns>What is wrong; null if nothing is.</returns>
    public static V2Error? TryParse(string method, string key, V2Form form, long now, out KeyRequest? parsed)
    {
        parsed = null;
        if (form.Problem is { } problem)
            return Refusal(V2ErrorCode.InvalidForm, problem);
        var request = new Request { Method = method, Path = V2Path.Clean(V2Path.KeysRoot + (key.StartsWith('/') ? key : "/" + key)) };
        V2Error? refusal = ReadConditionsAndFlags(form, request);
        if (refusal is not null)
            return refusal;
        if (!TryReadFlag(form, V2Parameter.NoValueOnSuccess, out bool? noValueOnSuccess))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"noValueOnSuccess\"");
        refusal = ReadExpiry(form, request, now);
        if (refusal is not null)
            return refusal;
        request.Val = form[V2Parameter.Value] ?? "";
        parsed = new KeyRequest(request, noValueOnSuccess ?? false);
        return null;
    }

    private static V2Error? ReadConditionsAndFlags(V2Form form, Request request)
    {
        if (!TryReadNumber(form, V2Parameter.PrevIndex, out ulong prevIndex))
            return Refusal(V2ErrorCode.IndexNotANumber, "invalid value for \"prevIndex\"");
        if (!TryReadNumber(form, V2Parameter.WaitIndex, out ulong waitIndex))
            return Refusal(V2ErrorCode.IndexNotANumber, "invalid value for \"waitIndex\"");
        if (!TryReadFlag(form, V2Parameter.Recursive, out bool? recursive))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"recursive\"");
        if (!TryReadFlag(form, V2Parameter.Sorted, out bool? sorted))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"sorted\"");
        if (!TryReadFlag(form, V2Parameter.Wait, out bool? wait))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"wait\"");
        if (!TryReadFlag(form, V2Parameter.Dir, out bool? dir))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"dir\"");
        if (!TryReadFlag(form, V2Parameter.Quorum, out bool? quorum))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"quorum\"");
        if (!TryReadFlag(form, V2Parameter.Stream, out bool? stream))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for \"stream\"");
        if (wait == true && request.Method != "GET")
            return Refusal(V2ErrorCode.InvalidField, "\"wait\" can only be used with GET requests");
        if (form[V2Parameter.PrevValue] is "")
            return Refusal(V2ErrorCode.PrevValueRequired, "\"prevValue\" cannot be empty");
        request.PrevIndex = prevIndex;
        request.Since = waitIndex;
        request.Recursive = recursive ?? false;
        request.Sorted = sorted ?? false;
        request.Wait = wait ?? false;
        request.Dir = dir ?? false;
        request.Quorum = quorum ?? false;
        request.Stream = stream ?? false;
        request.PrevValue = form[V2Parameter.PrevValue] ?? "";
        return null;
    }

    private static V2Error? ReadExpiry(V2Form form, Request request, long now)
    {
        bool hasTtl = form[V2Parameter.Ttl] is { Length: > 0 };
        ulong ttl = 0;
        // More than some 290 years overflow etcd's clock and end as "for ever" or "long ago": refused here.
        if (hasTtl && (!TryReadNumber(form, V2Parameter.Ttl, out ttl) || ttl > (ulong)((long.MaxValue - now) / NanosecondsPerSecond)))
            return Refusal(V2ErrorCode.TtlNotANumber, "invalid value for \"ttl\"");
        if (!TryReadFlag(form, V2Parameter.PrevExist, out bool? prevExist))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for prevExist");
        if (!TryReadFlag(form, V2Parameter.Refresh, out bool? refresh))
            return Refusal(V2ErrorCode.InvalidField, "invalid value for refresh");
        if (refresh == true && form[V2Parameter.Value] is { Length: > 0 })
            return Refusal(V2ErrorCode.RefreshValue, "A value was provided on a refresh");
        if (refresh == true && !hasTtl)
            return Refusal(V2ErrorCode.RefreshTtlRequired, "No TTL value set");
        if (prevExist is { } mustExist)
            request.PrevExist = mustExist;
        if (refresh is { } isRefresh)
            request.Refresh = isRefresh;
        if (hasTtl)
            request.Expiration = now + (long)ttl * NanosecondsPerSecond;
        return null;
    }

    private static bool TryReadNumber(V2Form form, V2Parameter parameter, out ulong number)
    {
        number = 0;
        return form[parameter] is not { } text || ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    /// <param name="flag">Null if it was not given.</param>
    private static bool TryReadFlag(V2Form form, V2Parameter parameter, out bool? flag)
    {
        string? text = form[parameter];
        flag = text switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => null,
        };
        return text is null || flag is not null;
    }

    private static V2Error Refusal(V2ErrorCode code, string cause) => new(code, cause, Index: 0);
}
