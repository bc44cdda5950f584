using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Etcd.Benchmarks.Load.Floor;

/// <summary>A connection with records of the size and cipher of TLS 1.3. They carry zeros, and the key is not secret.</summary>
internal sealed class FloorLink(Socket socket)
{
    private const int HeaderBytes = 5, TagBytes = 16, RecordBytes = 16 << 10, SendBytes = 256 << 10;

    // A process has one thread.
    private static readonly AesGcm s_cipher = new(new byte[16], TagBytes);
    private static readonly byte[] s_nonce = new byte[12], s_plain = new byte[RecordBytes];
    private static readonly byte[] s_output = new byte[SendBytes + HeaderBytes + RecordBytes + TagBytes];

    private readonly byte[] _input = new byte[4 * RecordBytes];
    private int _received;

    public Socket Socket => socket;

    /// <param name="count">The requests that the message is about.</param>
    public void Send(FloorMessage kind, int count = 1, int bytes = 32)
    {
        for (int length = 0; bytes > 0;)
        {
            int part = Math.Min(bytes, RecordBytes);
            bytes -= part;
            Span<byte> record = s_output.AsSpan(length, HeaderBytes + part + TagBytes);
            record[0] = (byte)(bytes > 0 ? FloorMessage.Part : kind);
            BinaryPrimitives.WriteInt16BigEndian(record[1..], (short)count);
            BinaryPrimitives.WriteInt16BigEndian(record[3..], (short)record.Length);
            s_cipher.Encrypt(s_nonce, s_plain.AsSpan(0, part), record[HeaderBytes..^TagBytes], record[^TagBytes..], record[..HeaderBytes]);
            length += record.Length;
            if (bytes == 0 || length >= SendBytes)
                length -= socket.Send(s_output.AsSpan(0, length));
        }
    }

    /// <summary>Reads once, and hands over each complete message with its count.</summary>
    public void Receive(Action<FloorLink, FloorMessage, int> handle)
    {
        _received += socket.Receive(_input.AsSpan(_received)) is > 0 and var read ? read : throw new EndOfStreamException();
        Span<byte> rest = _input.AsSpan(0, _received);
        while (rest.Length >= HeaderBytes && BinaryPrimitives.ReadInt16BigEndian(rest[3..]) is var length && length <= rest.Length)
        {
            Span<byte> record = rest[..length], text = record[HeaderBytes..^TagBytes];
            s_cipher.Decrypt(s_nonce, text, record[^TagBytes..], text, record[..HeaderBytes]);
            if ((FloorMessage)record[0] != FloorMessage.Part)
                handle(this, (FloorMessage)record[0], BinaryPrimitives.ReadInt16BigEndian(record[1..]));
            rest = rest[length..];
        }
        rest.CopyTo(_input);
        _received = rest.Length;
    }
}
