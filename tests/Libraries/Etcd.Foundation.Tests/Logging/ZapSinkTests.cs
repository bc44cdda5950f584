using System.Text;
using Etcd.Foundation.Logging;
using Etcd.TestKit;

namespace Etcd.Foundation.Tests.Logging;

public sealed class ZapSinkTests
{
    private static readonly DateTimeOffset s_time = new(2024, 5, 6, 7, 8, 9, TimeSpan.Zero);

    /// <summary>Taken from zap: its two encodings differ in the spaces.</summary>
    [Theory]
    [InlineData(true, "2024-05-06T07:08:09.000000Z\tinfo\troom\tsaid\t{\"path\": \"a,b:\\\"c\\\\\", \"urls\": [\"http://a:1\", \"b\"], \"count\": 3}\n")]
    [InlineData(false, "{\"level\":\"info\",\"ts\":\"2024-05-06T07:08:09.000000Z\",\"caller\":\"room\",\"msg\":\"said\",\"path\":\"a,b:\\\"c\\\\\",\"urls\":[\"http://a:1\",\"b\"],\"count\":3}\n")]
    public void Write_Fields_AreSpacedAsZapDoes(bool console, string expected)
    {
        using var output = new MemoryStream();

        new ZapSink([output], console).Write(LogLevel.Info, s_time, "room", "said", [("path", "a,b:\"c\\"), ("urls", new[] { "http://a:1", "b" }), ("count", 3)]);

        Assert.Equal(expected, Encoding.UTF8.GetString(output.ToArray()));
    }

    [Fact]
    public void Write_AnOutputIsFull_CountsTheLinesAndReportsThemLater()
    {
        using var full = new FullDisk();
        using var other = new MemoryStream();
        var sink = new ZapSink([full, other], console: true);

        sink.Write(LogLevel.Info, s_time, "room", "one", []);
        sink.Write(LogLevel.Warn, s_time, "room", "two", [("error", "why")]);
        Assert.Equal((new LogLoss(2, "no space left on device"), "two: why"), (sink.Loss, sink.LastWarning));
        Assert.Equal(2, other.ToArray().Count(static letter => letter == '\n'));

        full.HasRoom = true;
        sink.Write(LogLevel.Info, s_time, "room", "three", []);
        Assert.Equal(new LogLoss(2, null), sink.Loss);
        Assert.Matches("^\n.*log lines could not be written\t{\"lost-lines\": 2}\n.*three\n$", Encoding.UTF8.GetString(full.ToArray()));
    }

    [Fact]
    public async Task Write_AnOutputHangs_ReturnsAndCountsWhatTheQueueCannotHold()
    {
        const int Lines = 300;
        using var hung = new HungDisk();
        var sink = new ZapSink([hung], console: true, isQueued: true);

        await Task.Run(() =>
        {
            for (int i = 0; i < Lines; i++)
                sink.Write(LogLevel.Info, s_time, "room", new string('x', 10_000), []);
        }, TestContext.Current.CancellationToken).WaitAsync(Wait.Limit, TestContext.Current.CancellationToken);
        Assert.Equal("the output does not keep up, or does not respond", sink.Loss.Failure);

        hung.Responds.Set();
        sink.Drain(TimeSpan.FromSeconds(30));
        string[] written = Encoding.UTF8.GetString(hung.ToArray()).Split('\n');
        Assert.Equal(Lines, written.Count(static line => line.EndsWith('x')) + sink.Loss.Lines);
        Assert.Contains(written, static line => line.Contains("log lines could not be written", StringComparison.Ordinal));
        Assert.Null(sink.Loss.Failure);
    }

    private sealed class HungDisk : MemoryStream
    {
        public ManualResetEventSlim Responds { get; } = new();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            Responds.Wait();
            base.Write(buffer);
        }
    }

    private sealed class FullDisk : MemoryStream
    {
        public bool HasRoom { get; set; }

        public override void Write(ReadOnlySpan<byte> buffer) =>
            base.Write(HasRoom ? buffer : throw new IOException("no space left on device"));
    }
}
