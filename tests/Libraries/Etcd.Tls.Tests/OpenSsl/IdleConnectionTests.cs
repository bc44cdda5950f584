using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using Etcd.Tls.Listening;

namespace Etcd.Tls.Tests.OpenSsl;

[Collection(typeof(AdapterCollection))]
public sealed class IdleConnectionTests
{
    /// <summary>A block counts as backlog, for which idle clients would be evicted.</summary>
    [Theory]
    [InlineData(10)]
    [InlineData(5000)]
    public async Task Connection_ThatWaitsForItsNextRequest_HoldsNoBlock(int requestBytes)
    {
        using var fixture = new AdapterFixture();
        using var pool = new CountingPool();
        (SslStream client, SecuredConnection server, _) = await fixture.ConnectAsync(SslProtocols.Tls13, new PipeOptions(pool));
        PipeReader input = server.Plaintext.Input;
        await client.WriteAsync(new byte[requestBytes]);
        input.AdvanceTo((await input.ReadAtLeastAsync(requestBytes)).Buffer.End);

        ValueTask<ReadResult> next = input.ReadAsync();

        Assert.Equal(0, pool.Rented);
        await client.WriteAsync(new byte[1]);
        input.AdvanceTo((await next).Buffer.End);
        await server.DisposeAsync();
        await client.DisposeAsync();
    }

    private sealed class CountingPool : MemoryPool<byte>
    {
        public int Rented { get; private set; }

        public override int MaxBufferSize => 16 << 10;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        {
            Rented++;
            return new Block(this);
        }

        protected override void Dispose(bool disposing)
        {
        }

        private sealed class Block(CountingPool pool) : IMemoryOwner<byte>
        {
            public Memory<byte> Memory { get; } = new byte[pool.MaxBufferSize];

            public void Dispose() => pool.Rented--;
        }
    }
}
