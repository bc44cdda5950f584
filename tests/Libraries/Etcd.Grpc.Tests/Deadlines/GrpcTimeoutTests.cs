namespace Etcd.Grpc.Tests.Deadlines;

public sealed class GrpcTimeoutTests
{
    [Theory]
    [InlineData("1H", 36_000_000_000)]
    [InlineData("2M", 1_200_000_000)]
    [InlineData("5S", 50_000_000)]
    [InlineData("7m", 70_000)]
    [InlineData("3u", 30)]
    [InlineData("100n", 1)]
    [InlineData("1n", 1)]
    [InlineData("101n", 2)]
    [InlineData("0n", 0)]
    [InlineData("99999999H", 99_999_999L * 36_000_000_000)]
    public void TryParse_WellFormed_RoundsUpToTicks(string value, long ticks)
    {
        Assert.True(GrpcTimeout.TryParse(value, out TimeSpan timeout, out _));
        Assert.Equal(ticks, timeout.Ticks);
    }

    [Theory]
    [InlineData("", "transport: timeout string is too short: \"\"")]
    [InlineData("S", "transport: timeout string is too short: \"S\"")]
    [InlineData("123456789S", "transport: timeout string is too long: \"123456789S\"")]
    [InlineData("12x", "transport: timeout unit is not recognized: \"12x\"")]
    [InlineData("1.5S", "strconv.ParseInt: parsing \"1.5\": invalid syntax")]
    [InlineData("-5S", "strconv.ParseInt: parsing \"-5\": invalid syntax")]
    public void TryParse_Malformed_SaysWhatGoSays(string value, string expected)
    {
        Assert.False(GrpcTimeout.TryParse(value, out _, out string problem));
        Assert.Equal(expected, problem);
    }
}
