using System.Reflection;
using Etcd.Foundation.Platform;
using Xunit.v3;

namespace Etcd.TestKit.Tiers;

/// <summary>Skips tests on the operating systems that lack what they need.</summary>
/// <param name="need">Completes "needs …" in the test's report.</param>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class OnlyOnAttribute(OsKind system, string need) : BeforeAfterTestAttribute
{
    public OsKind System => system;

    public string Need => need;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => System.Require(Need);
}

public enum OsKind
{
    /// <summary>Linux, unless <see cref="Os.PortableVariable"/> makes it stand in for macOS.</summary>
    Linux,

    /// <summary>Any system but Windows.</summary>
    Unix,
}

public static class OsKindExtensions
{
    /// <summary>Skips as <see cref="OnlyOnAttribute"/> does, from one row of a theory or from shared set-up. A constructor needs this,
    /// because it runs before the attribute.</summary>
    public static void Require(this OsKind system, string need) =>
        Assert.SkipUnless(system == OsKind.Linux ? Os.IsLinux : Os.IsUnix, $"only on {system}: needs {need}");
}
