using Xunit.v3;

namespace Etcd.TestKit.Tiers;

/// <summary>Puts tests in the tier of <c>./dev test --system</c>. They start a process, need root or a network, or are slow.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SystemTestAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "System")];
}
