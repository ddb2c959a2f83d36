using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;

namespace Baton.Node.Cluster;

/// <summary>
/// Ends <see cref="MetadataCopy.MayHaveMissed"/>. A choice of topics with RPO 0 is confirmed when the live nodes have it, so a node that
/// was out of the cluster may lack it. A new process needs no such step: it loads the metadata from storage after its join.
/// </summary>
internal sealed class RejoinCatchUp(MetadataCopy copy, CatchUpAsync catchUp) : IJobSource
{
    public IEnumerable<Job> Jobs() =>
    [
        new("metadata-catch-up", "Check that the node reaches the metadata leader. Its writes wait for the secondaries.", RunAsync)
        {
            Signals = () => [copy.Joined],
            Backoff = new ExponentialBackoff(FirstMs: 50, MaxMs: 1_000),
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        var joins = copy.Joins;
        if (!copy.MayHaveMissed)
        {
            return;
        }

        try
        {
            await catchUp(run.Token);
            copy.OnCaughtUp(joins);
        }
        catch (ApiException e)
        {
            // The status reports metadata that has no leader or is behind.
            run.BackOff(e.Message);
        }
    }
}
