namespace Etcd.Protocol.Wire;

/// <summary>Which request a RequestOp holds, by field number.</summary>
public enum RequestOpKind
{
    /// <summary>The union is not set.</summary>
    None = 0,
    Range = 1,
    Put = 2,
    DeleteRange = 3,
    Txn = 4,
}

/// <summary>A decoded etcdserverpb.RequestOp: the encoded request inside and what it is.</summary>
public readonly ref struct RequestOpFields
{
    public RequestOpKind Kind { get; private init; }

    public ReadOnlySpan<byte> Request { get; private init; }

    /// <exception cref="WireFormatException">The bytes are not a RequestOp, or the union is set twice: no encoder does that,
    /// and decoders would merge the two, so accepting it here could make members disagree.</exception>
    public static RequestOpFields Parse(ReadOnlySpan<byte> message)
    {
        RequestOpKind kind = RequestOpKind.None;
        ReadOnlySpan<byte> request = default;
        var reader = new WireReader(message);
        while (reader.TryReadTag(out int field, out WireType type))
        {
            if (field > (int)RequestOpKind.Txn)
            {
                reader.Skip(type);
                continue;
            }
            if (kind != RequestOpKind.None)
                throw new WireFormatException($"proto: RequestOp holds fields {(int)kind} and {field}");
            kind = (RequestOpKind)field;
            request = reader.ReadBytes(type);
        }
        return new RequestOpFields { Kind = kind, Request = request };
    }

    /// <summary>The first request of a kind that passes a test, in either branch of a valid TxnRequest and at any depth.</summary>
    /// <returns>Empty if there is none.</returns>
    public static ReadOnlySpan<byte> FindInTxn(ReadOnlySpan<byte> txn, RequestOpKind kind, Func<ReadOnlySpan<byte>, bool> test)
    {
        TxnRequestFields fields = TxnRequestFields.Parse(txn);
        return FindIn(fields.Success, kind, test) is { IsEmpty: false } found ? found : FindIn(fields.Failure, kind, test);
    }

    private static ReadOnlySpan<byte> FindIn(RepeatedField branch, RequestOpKind kind, Func<ReadOnlySpan<byte>, bool> test)
    {
        foreach (ReadOnlySpan<byte> encoded in branch)
        {
            RequestOpFields operation = Parse(encoded);
            if (operation.Kind == kind && test(operation.Request))
                return operation.Request;
            if (operation.Kind == RequestOpKind.Txn && FindInTxn(operation.Request, kind, test) is { IsEmpty: false } nested)
                return nested;
        }
        return default;
    }
}
