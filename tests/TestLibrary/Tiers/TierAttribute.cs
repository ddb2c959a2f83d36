using System.Reflection;

namespace Baton.TestLibrary;

/// <summary>When a test runs. Each run includes the tiers before its own.</summary>
public enum Tier
{
    /// <summary>In <c>dotnet test</c>. A test without a tier has this one.</summary>
    Quick,

    /// <summary>In <c>.ci/run lint</c>: it checks the manual's text, not the product.</summary>
    Lint,

    /// <summary>In <c>.ci/run</c>.</summary>
    Gate,

    /// <summary>In <c>.ci/nightly</c>.</summary>
    Nightly,
}

/// <summary>A method's tier overrides its class's, and that overrides its assembly's. <c>--filter Tier=Gate</c> selects one tier.</summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class TierAttribute(Tier tier) : Attribute
{
    public Tier Tier => tier;

    /// <summary>The last tier of this run, by <c>BATON_TESTS</c>. Tests of later tiers are not discovered.</summary>
    /// <exception cref="InvalidOperationException">The variable has an unknown value.</exception>
    public static Tier LastToRun => Environment.GetEnvironmentVariable("BATON_TESTS") switch
    {
        null or "" => Tier.Quick,
        "gate" => Tier.Gate,
        "all" => Tier.Nightly,
        var other => throw new InvalidOperationException($"BATON_TESTS is '{other}'. Set it to 'gate' or 'all', or unset it."),
    };

    public static Tier Of(Type type, MethodInfo method)
    {
        var nearest = method.GetCustomAttribute<TierAttribute>()
            ?? type.GetCustomAttribute<TierAttribute>()
            ?? type.Assembly.GetCustomAttribute<TierAttribute>();
        return nearest?.Tier ?? Tier.Quick;
    }
}
