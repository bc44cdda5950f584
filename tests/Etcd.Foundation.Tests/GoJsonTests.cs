using System.Text;

namespace Etcd.Foundation.Tests;

public sealed class GoJsonTests
{
    [Fact]
    public void LengthOf_EachCharacter_IsWhatIsWritten()
    {
        foreach (string text in Enumerable.Range(0, 0x2100).Append(0x1F600).Select(static code => $"a{char.ConvertFromUtf32(code)}<"))
            Assert.Equal(Encoding.UTF8.GetByteCount(GoJson.Quote(text)) - 2, GoJson.LengthOf(text));
    }
}
