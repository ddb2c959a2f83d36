using Xunit.Abstractions;
using Xunit.Sdk;

namespace Baton.TestLibrary;

/// <summary>When a test runs that is too slow for <c>dotnet test</c>, or that needs a program which few machines have.</summary>
public enum Tier
{
    /// <summary>In <c>.ci/run</c>, and at night.</summary>
    Gate,

    /// <summary>In <c>.ci/nightly</c>.</summary>
    Nightly,
}

/// <summary>The test exists only with <c>BATON_TESTS=all</c>. Then <c>--filter Tier=Gate</c> selects a tier.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
[TraitDiscoverer("Baton.TestLibrary.TierTrait", "Baton.TestLibrary")]
public sealed class TierAttribute(Tier tier) : Attribute, ITraitAttribute
{
    public Tier Tier => tier;
}

/// <summary>Makes the tier a trait.</summary>
public sealed class TierTrait : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        [new(nameof(Tier), traitAttribute.GetNamedArgument<Tier>(nameof(Tier)).ToString())];
}
