using System.Buffers;
using System.Text;
using Etcd.Foundation.GoText;

namespace Etcd.Foundation.Tests;

public sealed class GoJsonTests
{
    [Fact]
    public void LengthOf_EachCharacter_IsWhatIsWritten()
    {
        foreach (string text in Enumerable.Range(0, 0x2100).Append(0x1F600).Select(static code => $"a{char.ConvertFromUtf32(code)}<"))
            Assert.Equal(Encoding.UTF8.GetByteCount(GoJson.Quote(text)) - 2, GoJson.LengthOf(text));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("é€😀")]
    public void WriteString_LongText_AsksForNoLargePiece(string part)
    {
        string text = string.Concat(Enumerable.Repeat(part, 50_000));
        var output = new SmallPieces();

        GoJson.WriteString(output, text);

        Assert.Equal($"\"{text}\"", Encoding.UTF8.GetString([.. output.Written]));
    }

    private sealed class SmallPieces : IBufferWriter<byte>
    {
        private readonly byte[] _piece = new byte[5003];

        public List<byte> Written { get; } = [];

        public void Advance(int count) => Written.AddRange(_piece.AsSpan(0, count));

        public Memory<byte> GetMemory(int sizeHint = 0) => sizeHint <= _piece.Length ? _piece : throw new ArgumentOutOfRangeException(nameof(sizeHint));

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
