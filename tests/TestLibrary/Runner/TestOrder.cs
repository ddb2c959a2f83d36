using Xunit.Sdk;
using Xunit.v3;

namespace Baton.TestLibrary;

/// <summary>Runs tests by name. xunit's own order depends on the path of the checkout, so a failure would not repeat elsewhere.</summary>
public sealed class TestOrder : ITestCollectionOrderer, ITestClassOrderer, ITestMethodOrderer, ITestCaseOrderer
{
    /// <summary>These take longest, and go first: one that begins last runs alone, and leaves processors idle.</summary>
    private static readonly string[] Long = ["WalCommandTests", "GroupModelTests", "PairExplorationTests", "KilledWriterTests"];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. testCollections.OrderByDescending(IsLong).ThenBy(collection => collection.TestCollectionDisplayName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T?> OrderTestClasses<T>(IReadOnlyCollection<T?> testClasses)
        where T : ITestClass => [.. testClasses.OrderBy(type => type?.TestClassName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T?> OrderTestMethods<T>(IReadOnlyCollection<T?> testMethods)
        where T : ITestMethod => [.. testMethods.OrderBy(method => method?.MethodName, StringComparer.Ordinal)];

    public IReadOnlyCollection<T> OrderTestCases<T>(IReadOnlyCollection<T> testCases)
        where T : ITestCase => [.. testCases.OrderBy(test => test.TestCaseDisplayName, StringComparer.Ordinal)];

    private static bool IsLong<T>(T collection)
        where T : ITestCollection =>
        Array.Exists(Long, name => collection.TestCollectionDisplayName.Contains($".{name}", StringComparison.Ordinal));
}
