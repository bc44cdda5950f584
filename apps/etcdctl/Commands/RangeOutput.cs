using Etcd.Cli;
using Etcd.Client;
using Etcd.Protocol.Errors;
using Etcd.Protocol.Rpc;
using Etcdctl.Commands.Archive;
using Etcdctl.Output;

namespace Etcdctl.Commands;

/// <summary>Prints the result of <c>get</c> while it arrives (README.md#large-results).</summary>
/// <remarks>It makes one Range call if it can. That works with every flag and server, is one line in the audit log, and survives a
/// compaction.</remarks>
internal sealed class RangeOutput(KvClient kv, RangeRequest request, Printer printer, Terminal terminal)
{
    private const int FirstPageKeys = 16;

    private bool _hasBegun;

    private bool CanBePaged => request is
    {
        CountOnly: false, SortTarget: RangeRequest.Types.SortTarget.Key, SortOrder: not RangeRequest.Types.SortOrder.Descend,
        MinCreateRevision: 0, MaxCreateRevision: 0, MinModRevision: 0, MaxModRevision: 0,
    };

    public async Task PrintAsync(bool prefersPages, CancellationToken cancellationToken)
    {
        try
        {
            printer.Get(
                request.RangeEnd.IsEmpty || request.CountOnly ? await kv.RangeAsync(request, cancellationToken)
                : prefersPages && CanBePaged ? await PrintPagesAsync(cancellationToken)
                : await PrintPartsAsync(cancellationToken));
        }
        catch (EtcdClientException) when (_hasBegun)
        {
            terminal.Error.WriteLine("Warning: the output is incomplete");
            throw;
        }
    }

    /// <returns>The last part, which is not printed yet.</returns>
    private async Task<RangeResponse> PrintPartsAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await kv.RangeInPartsAsync(request, Print, cancellationToken);
        }
        // No message of gRPC exceeds 2 GiB. Go's gRPC has two texts for that.
        catch (EtcdClientException failure) when (!_hasBegun && CanBePaged && failure.Code == StatusCode.ResourceExhausted
            && (Says(failure, $"vs. {int.MaxValue})") || Says(failure, "grpc: message too large")))
        {
            return await PrintPagesAsync(cancellationToken);
        }

        static bool Says(EtcdClientException failure, string text) => failure.Description.Contains(text, StringComparison.Ordinal);
    }

    /// <inheritdoc cref="PrintPartsAsync"/>
    private async Task<RangeResponse> PrintPagesAsync(CancellationToken cancellationToken)
    {
        long count = 0;
        await foreach (RangeResponse page in kv.ReadPagesAsync(request, FirstPageKeys, ReadPageAsync, cancellationToken))
        {
            count = _hasBegun ? count : page.Count;
            Print(new RangeResponse { Header = _hasBegun ? null : page.Header, Kvs = { page.Kvs } });
        }
        return new RangeResponse { More = request.Limit > 0 && count > request.Limit, Count = count };
    }

    private Task<RangeResponse> ReadPageAsync(RangeRequest page, CancellationToken cancellationToken) => _hasBegun
        ? RateLimits.WaitOutAsync(() => kv.RangeAsync(page, cancellationToken), cancellationToken)
        : kv.RangeAsync(page, cancellationToken);

    private void Print(RangeResponse part)
    {
        _hasBegun = true;
        printer.GetPart(part);
        terminal.Out.FlushOrExit();
    }
}
