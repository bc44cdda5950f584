namespace Documents;

/// <summary>The judge of the transcripts can say no.</summary>
public sealed class ExpectedOutputTests
{
    [Theory]
    [InlineData("a…c", "x\nabc\ny", null)]
    [InlineData("abc", "xabc", "abc")]
    [InlineData("b|a", "a\nb", "a")]
    [InlineData("a|b", "a\nx\nb", null)]
    [InlineData("(60) …", "curl: (60)", "(60) …")]
    public void FirstMissing_Lines_MustBeThereInOrder(string expected, string output, string? missing) =>
        Assert.Equal(missing, ExpectedOutput.FirstMissing(expected.Split('|'), output));
}
