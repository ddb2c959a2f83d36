namespace Baton.DevHost.Tests;

/// <summary>
/// Test classes that run one at a time, after all others. Each loads a cluster. Beside other clusters on two cores, storage responds so
/// late that healthy nodes are failed over, and the recoveries then add more load.
/// </summary>
[CollectionDefinition(nameof(RunsAlone), DisableParallelization = true)]
public sealed class RunsAlone;
