using Xunit.Abstractions;

namespace Baton.TestLibrary;

/// <summary>Begins with the classes that take longest: one that begins last runs alone, and leaves processors idle.</summary>
public sealed class LongFirst : ITestCollectionOrderer
{
    private static readonly string[] Long =
    [
        "ReleasedClustersTests",
        "ReleasedKafkaPairTests",
        "WalCommandTests",
        "GroupModelTests",
        "PairExplorationTests",
        "KilledWriterTests",
    ];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(c => Array.Exists(Long, l => c.DisplayName.Contains($".{l}", StringComparison.Ordinal)));
}
