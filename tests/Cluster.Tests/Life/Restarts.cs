using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>Each restart of the framework's consumer needs an event since the last audit that a Kafka client may notice.</summary>
internal sealed class Restarts(FrameworkConsumer consumer, Shape shape)
{
    private int _audited;
    private bool _isExcused;

    public void OnEvent(LifeEvent next) => _isExcused |= !IsUnnoticeable(next);

    public void Audit()
    {
        if (!_isExcused && consumer.Restarts.Skip(_audited).ToList() is [_, ..] errors)
        {
            throw new ViolationException(Promise.NoClientError, $"the framework's consumer restarted after: {string.Join("; ", errors)}");
        }

        (_audited, _isExcused) = (consumer.Restarts.Count, false);
    }

    // A fault that outlasts the client's request timeout is noticed with Kafka too. In a pair, RPO 0 or a lag limit may wait that long.
    private bool IsUnnoticeable(LifeEvent next) => next.Kind switch
    {
        <= EventKind.BulkLoad or EventKind.AbortTransaction or EventKind.LongTransactions => true,
        EventKind.ChooseTopics or EventKind.UnchooseTopics or EventKind.SlowSecondary => true,
        EventKind.KillNode or EventKind.KillNodeInWrite => shape == Shape.OneRegion,
        _ => false,
    };
}
