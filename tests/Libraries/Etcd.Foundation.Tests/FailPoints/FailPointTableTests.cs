using Etcd.Foundation.FailPoints.Control;

namespace Etcd.Foundation.Tests.FailPoints;

public sealed class FailPointTableTests
{
    private readonly List<string> _deaths = [];
    private readonly FailPointTable _table;

    public FailPointTableTests() => _table = new FailPointTable(["a", "b"], new Random(1), _deaths.Add);

    [Fact]
    public void Reach_NotSet_DoesNothing() => Assert.Null(_table.Reach("a"));

    [Theory]
    [InlineData("return(\"no space\")", "no space")]
    [InlineData("return(no space)", "no space")]
    [InlineData("return(\"\")", "")]
    [InlineData("return", "")]
    [InlineData("off", null)]
    [InlineData("sleep(1)", null)]
    [InlineData("sleep(\"1ms\")", null)]
    [InlineData("print", null)]
    [InlineData("100%return(x)", "x")]
    [InlineData("0%return(x)->return(y)", "y")]
    public void Reach_Set_DoesWhatTheTermSays(string term, string? expected)
    {
        Assert.Null(_table.Set([("a", term)]));
        Assert.Equal(expected, _table.Reach("a"));
        Assert.Equal(term, _table.Find("a"));
        Assert.Null(_table.Reach("b"));
    }

    [Fact]
    public void Reach_Chain_GoesOnWhenTheCountIsUsedUp()
    {
        Assert.Null(_table.Set([("a", "2*return(x)->1*return(y)->off")]));
        Assert.Equal(["x", "x", "y", null, null], Enumerable.Range(0, 5).Select(_ => _table.Reach("a")));
    }

    [Fact]
    public void Reach_Chance_FiresAboutAsOften()
    {
        Assert.Null(_table.Set([("a", "25%return(x)")]));
        Assert.InRange(Enumerable.Range(0, 4000).Count(_ => _table.Reach("a") is not null), 900, 1100);
    }

    [Fact]
    public void Reach_Panic_Dies()
    {
        Assert.Null(_table.Set([("a", "panic(\"on purpose\")")]));
        _table.Reach("a");
        Assert.Equal("panic: failpoint panic: on purpose", Assert.Single(_deaths));
    }

    [Theory]
    [InlineData("")]
    [InlineData("jump")]
    [InlineData("Return")]
    [InlineData("return(")]
    [InlineData("return(\"x)")]
    [InlineData("sleep")]
    [InlineData("sleep(soon)")]
    [InlineData("1.5*return")]
    [InlineData("*return")]
    [InlineData("return->")]
    [InlineData("3")]
    [InlineData("1.2.3%off")]
    public void Set_BadTerm_IsRefusedAndChangesNothing(string term)
    {
        Assert.Contains("could not parse", _table.Set([("a", "return(x)"), ("b", term)]));
        Assert.Equal("", _table.Find("a"));
    }

    [Fact]
    public void Set_UnknownName_IsRefused()
    {
        Assert.Equal("failpoint: failpoint does not exist", _table.Set([("c", "off")]));
        Assert.Null(_table.Find("c"));
    }

    [Fact]
    public void Clear_OnlyWhatIsSet()
    {
        _table.Set([("a", "return(x)")]);
        Assert.Null(_table.Clear("a"));
        Assert.Null(_table.Reach("a"));
        Assert.Equal("failpoint: failpoint is disabled", _table.Clear("a"));
        Assert.Equal("failpoint: failpoint does not exist", _table.Clear("c"));
    }
}
