namespace Etcd.Foundation.Files;

/// <summary>A stream that is read or written in order and has no positions, like a connection or a pipe.</summary>
/// <remarks>It can do nothing by itself: a stream overrides <see cref="CanRead"/> or <see cref="CanWrite"/> and the methods that go with it.</remarks>
public abstract class SequentialStream : Stream
{
    public override bool CanRead => false;

    public override bool CanWrite => false;

    public sealed override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    public sealed override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public sealed override void SetLength(long value) => throw new NotSupportedException();
}
