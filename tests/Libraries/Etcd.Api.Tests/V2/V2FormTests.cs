using System.Text;
using Etcd.Api.V2;

namespace Etcd.Api.Tests.V2;

public sealed class V2FormTests
{
    [Theory]
    [InlineData("value=%zz", "invalid URL escape \"%zz\"")]
    [InlineData("value=50%", "invalid URL escape \"%\"")]
    [InlineData("%4=1", "invalid URL escape \"%4\"")]
    [InlineData("value=%zz&a;b", "invalid semicolon separator in query")]
    [InlineData("&&value&=&%20=%C3%A4", null)]
    public void Add_Encoded_NamesTheFirstProblemAsGoDoes(string encoded, string? problem)
    {
        var form = new V2Form();
        form.Add(Encoding.ASCII.GetBytes(encoded));
        Assert.Equal(problem, form.Problem);
    }

    [Fact]
    public void Add_SecondList_FillsOnlyWhatIsMissing()
    {
        var form = new V2Form();
        form.Add("value=form&ttl="u8);
        form.Add("value=query&ttl=5&dir=true&Dir=false&valuex=1"u8);
        Assert.Equal(("form", "", "true", null), (form[V2Parameter.Value], form[V2Parameter.Ttl], form[V2Parameter.Dir], form[V2Parameter.Stream]));
    }
}
