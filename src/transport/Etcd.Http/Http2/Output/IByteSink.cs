using Etcd.Http.Blocks;

namespace Etcd.Http.Http2.Output;

/// <summary>Where a connection's bytes go.</summary>
internal interface IByteSink
{
    /// <summary>Sends all blocks and gives them back; one call at a time.</summary>
    /// <returns>False if the client has closed the connection.</returns>
    ValueTask<bool> SendAsync(BlockChain blocks);
}
