using Baton.Testing;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// A test that needs the Bicep compiler. Each run of that takes seconds, so the test is slow. The gate has it unless it is nightly.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer("Baton.Functions.Tests.Deployment.BicepTraits", "Baton.Functions.Tests")]
internal sealed class BicepFactAttribute : FactAttribute, ITraitAttribute
{
    public BicepFactAttribute(bool isNightly = false)
    {
        IsNightly = isNightly;
        Skip = CompiledInfra.Compiler is null ? "infra/ is not tested here: its Bicep compiler is restored on Linux x64 only."
            : !Sampled.All ? LongFactAttribute.Reason
            : null;
    }

    public bool IsNightly { get; }
}

/// <summary>The traits of a <see cref="BicepFactAttribute"/>.</summary>
public sealed class BicepTraits : ITraitDiscoverer
{
    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute)
    {
        yield return new("Speed", "Slow");
        if (traitAttribute.GetConstructorArguments().Single() is false)
        {
            yield return new("Gate", "true");
        }
    }
}
