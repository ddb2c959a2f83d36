using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Baton.TestLibrary;

/// <summary>
/// How much a test tries whose whole set takes longer than the gate has. <c>BATON_TESTS=all</c> tries everything.
/// </summary>
internal static class Sampled
{
    /// <summary>Whether everything is tried.</summary>
    public static bool All { get; } = TierAttribute.LastToRun == Tier.Nightly;

    /// <summary>How many rounds, seeds or things.</summary>
    public static int Count(int sample, int all) => All ? all : sample;

    /// <summary>
    /// Of places in their order, each <paramref name="step"/>th, beginning with the first; all of them when everything is tried.
    /// </summary>
    public static IEnumerable<T> Every<T>(int step, IEnumerable<T> places) => places.Where((_, i) => All || i % step == 0);
}

/// <summary>A case of a theory that the sample leaves out.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class ExtraDataAttribute(params object?[] data) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new(Sampled.All ? [ConvertDataRow(data)] : []);

    public override bool SupportsDiscoveryEnumeration() => true;
}
