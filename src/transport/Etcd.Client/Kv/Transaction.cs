using Etcd.Protocol.Rpc;

namespace Etcd.Client;

/// <summary>Builds a transaction: conditions, the operations to run if all of them hold, and those to run otherwise. Not thread-safe; commit it
/// once.</summary>
public sealed class Transaction
{
    private readonly IKvClient _kv;
    private readonly TxnRequest _request = new();

    internal Transaction(IKvClient kv) => _kv = kv;

    /// <summary>Adds conditions; see <see cref="Condition"/>.</summary>
    public Transaction If(params ReadOnlySpan<Compare> conditions)
    {
        foreach (Compare condition in conditions)
            _request.Compare.Add(condition);
        return this;
    }

    /// <summary>Adds operations that run if all conditions hold; see <see cref="Operation"/>.</summary>
    public Transaction Then(params ReadOnlySpan<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
            _request.Success.Add(operation);
        return this;
    }

    /// <summary>Adds operations that run if at least one condition does not hold.</summary>
    public Transaction Else(params ReadOnlySpan<RequestOp> operations)
    {
        foreach (RequestOp operation in operations)
            _request.Failure.Add(operation);
        return this;
    }

    public Task<TxnResponse> CommitAsync(CancellationToken cancellationToken = default) => _kv.TxnAsync(_request, cancellationToken);
}
