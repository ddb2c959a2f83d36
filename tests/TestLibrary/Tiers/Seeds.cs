using System.Globalization;

namespace Baton.TestLibrary;

/// <summary>The source of a test's random choices. They are the same in every run, except at night.</summary>
internal static class Seeds
{
    /// <summary><c>BATON_SEED</c>, or 0. <c>.ci/nightly</c> derives it from the date.</summary>
    public static int First { get; } =
        Environment.GetEnvironmentVariable("BATON_SEED") is { Length: > 0 } seed ? int.Parse(seed, CultureInfo.InvariantCulture) : 0;
}
