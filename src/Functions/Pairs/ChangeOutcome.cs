using Baton.Core.Cluster.Hooks;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Pairs;

/// <summary>What has become of an accepted request to change the replicate configuration.</summary>
internal closed record ChangeOutcome
{
    /// <summary>The requested configuration is the stored one.</summary>
    public sealed record Unchanged(StoredConfiguration Stored) : ChangeOutcome;

    /// <summary>A dry run has passed every check.</summary>
    public sealed record Validated(StoredConfiguration Stored, PromotionReport? Preview = null, VetoAnswer? Hook = null) : ChangeOutcome;

    /// <summary>The request has started an operation, or joined that of an equal request.</summary>
    public sealed record Started(OperationHead Operation) : ChangeOutcome;
}
