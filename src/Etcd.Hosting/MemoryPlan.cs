using Etcd.Foundation;
using Etcd.Foundation.Logging;
using Etcd.Foundation.Threading;
using Etcd.Grpc.Server;
using Etcd.Hosting.Configuration;
using Etcd.Server.Boot;

namespace Etcd.Hosting;

/// <summary>Shares the memory that the machine, its container or <c>--memory-limit</c> allows among those parts of the server that may need much.</summary>
internal static class MemoryPlan
{
    private const long LeastBytes = 64 << 20;

    /// <summary>Of the limit: the rest is for memory that is not the garbage collector's, as .NET does it in containers.</summary>
    private const double HeapShare = 0.75;

    /// <summary>Of the heap, for each of the queues between a request and its place in the database.</summary>
    private const int QueueShare = 12;

    /// <summary>Clients that may begin a large request at the same time and wait for their turn.</summary>
    private const int WaitingClients = 250;

    /// <summary>Reading JSON takes this many times its size.</summary>
    private const int JsonCopies = 8;

    private const int LeastWindowBytes = 64 << 10;

    /// <summary>Shares for each of: watches, open calls, connections, the connections' buffers.</summary>
    private const int ClientShares = 3;

    /// <summary>Shares that those three and the data may take together before clients, and before writes, are refused.</summary>
    private const int SharesBeforeClients = 6, SharesBeforeWrites = 7;

    private const int CallBytes = GrpcServerOptions.CallBytes, ConnectionBytes = 16 << 10, UnreadAnswerBytes = 16 << 10;

    /// <summary>Sets the limits of all rooms. Before any of them is made.</summary>
    /// <exception cref="BootException">The limit is too small for any server.</exception>
    public static void Apply(ServerOptions options)
    {
        if (options.MemoryLimitBytes is > 0 and < LeastBytes or < 0)
            throw new BootException($"--memory-limit={options.MemoryLimitBytes} is less than a server needs", $"set at least {LeastBytes} bytes, or 0 for what the machine or container allows");
        if (options.MemoryLimitBytes > 0 && options.OwnsProcess)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)(options.MemoryLimitBytes * HeapShare));
            GC.RefreshMemoryLimit();
            ProcessEnd.ReadHeapLimit();
        }
        // A member inside another program bounds only itself, and leaves that program room.
        long heap = options.MemoryLimitBytes > 0 ? Math.Min((long)(options.MemoryLimitBytes * HeapShare), HeapBytes)
            : options.OwnsProcess ? HeapBytes : HeapBytes / 2;
        long share = heap / QueueShare;
        options.Member.LogBudget = () => heap / 4;
        options.Member.AllWatchQueuesBytes = Math.Min(options.Member.AllWatchQueuesBytes, share);
        options.Member.AllWatchesBytes = Math.Min(options.Member.AllWatchesBytes, ClientShares * share);
        options.Member.MaxTokenBytes = Math.Min(options.Member.MaxTokenBytes, share);
        options.Member.MaxDataBytes = Math.Min(options.Member.MaxDataBytes, heap / 2);
        options.Grpc.MaxCalls = Math.Min(options.Grpc.MaxCalls, ClientShares * share / CallBytes);
        options.Grpc.MaxConnections ??= ClientShares * share / ConnectionBytes;
        options.Grpc.MaxUnreadAnswers = 2 * share / UnreadAnswerBytes;
        options.Grpc.MaxBufferedBytes = ClientShares * share;
        options.Grpc.MaxLargeRequestBytes = Math.Min(options.Grpc.MaxLargeRequestBytes, share);
        options.Grpc.RequestWindowBytes = (int)Math.Clamp(share / WaitingClients, LeastWindowBytes, options.Grpc.RequestWindowBytes);
        options.Grpc.MaxWaitingRequests = (int)(share / options.Grpc.RequestWindowBytes);
        options.Api.MaxWaitingJsonRequests = options.Grpc.MaxWaitingRequests / 2; // The gateway and the v2 API have a line each.
        options.Api.MaxUnsentBytes = Math.Min(options.Api.MaxUnsentBytes, share);
        options.Api.MaxWaiterBytes = Math.Min(options.Api.MaxWaiterBytes, share);
        options.Api.MaxListBytes = Math.Min(options.Api.MaxListBytes, share);
        options.Api.MaxLargeJsonBytes = Math.Min(options.Api.MaxLargeJsonBytes, share / JsonCopies);
        var claims = new MemoryClaim[4];
        MemoryClaim OfClients(int unitBytes) => new(claims, unitBytes, sureBytes: share / 2, SharesBeforeClients * share);
        claims[0] = options.Member.WatchesClaim = OfClients(unitBytes: 1);
        claims[1] = options.Grpc.CallsClaim = OfClients(CallBytes);
        claims[2] = options.Grpc.ConnectionsClaim = OfClients(ConnectionBytes);
        claims[3] = options.Member.DataClaim = new MemoryClaim(claims, unitBytes: 1, sureBytes: share, SharesBeforeWrites * share);
    }

    /// <summary>Says so if the data leaves little room for requests. When the member has read its data.</summary>
    public static void Check(Logger log)
    {
        long used = GC.GetTotalMemory(forceFullCollection: false);
        if (used > HeapBytes / 2)
        {
            GC.Collect(); // Reading the log leaves much garbage.
            used = GC.GetTotalMemory(forceFullCollection: false);
        }
        if (used > HeapBytes / 2)
            log.Warn("the data needs more than half of the memory; raise the container's limit or --memory-limit, or requests will be slow or fail", ("data-bytes", used), ("limit-bytes", HeapBytes));
    }

    private static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
}
