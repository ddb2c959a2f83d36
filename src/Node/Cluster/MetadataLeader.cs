using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime;

namespace Baton.Node.Cluster;

/// <summary>
/// Who leads the metadata, as this node knows: from the answers to its heartbeats, from answers of other nodes, and, once the leader known has not answered, from the route, looked up until it names
/// another or the same one answers again. A term never goes back.
/// </summary>
internal sealed partial class MetadataLeader(ICluster cluster, TimeProvider time, ILogger<MetadataLeader> log)
{
    /// <summary>
    /// Before each look at the route while a leader is missed. The first is not sooner: where it has just died, nobody has decided yet.
    /// </summary>
    private static readonly TimeSpan LookPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The other polls use the state that this node has read anyway, for the control plane's call or for a gateway.</summary>
    private const int LooksPerRead = 5;

    /// <summary>Looks at the route after which heartbeats alone are left to tell.</summary>
    private const int MaxLooks = 200;

    private readonly Lock _gate = new();
    private readonly Signal _changes = new();
    private readonly TaskCompletionSource _heard = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private LeaderHint? _known;
    private long _highestTerm;
    private long _missedTerm;
    private bool _looking;

    /// <summary>The leader; null where none is known.</summary>
    public LeaderHint? Known
    {
        get
        {
            lock (_gate)
            {
                return _known;
            }
        }
    }

    /// <summary>Completes when the control plane has answered this node's first join, whether anybody leads or not: until then there may be no storage to read.</summary>
    public Task Heard => _heard.Task;

    /// <summary>Completes when another leader, or none, or one at a higher term is known. Take it before <see cref="Known"/>.</summary>
    public Task Changed => _changes.Moved;

    /// <summary>Somebody has said who leads. What is of a lower term than what is known is late, and changes nothing.</summary>
    public void Hear(LeaderHint? leader)
    {
        _heard.TrySetResult();
        lock (_gate)
        {
            if (leader is null ? _known is null : leader.Term < _highestTerm || leader == _known)
            {
                return;
            }

            _highestTerm = leader?.Term ?? _highestTerm;

            // Nobody leads now: the control plane has said so. Its next word names somebody at a higher term.
            _known = leader;
        }

        _changes.Pulse();
    }

    /// <summary>The leader did not answer, or says that it leads no more: the route is asked until it names one of a higher term.</summary>
    public void Missed(LeaderHint leader)
    {
        lock (_gate)
        {
            _missedTerm = Math.Max(_missedTerm, leader.Term);
            if (_looking)
            {
                return;
            }

            _looking = true;
        }

        _ = LookAsync();
    }

    /// <summary>The leader serves after all, as a new one does once it has opened the metadata. That ends the polls of the route.</summary>
    public void Responded(LeaderHint leader)
    {
        lock (_gate)
        {
            if (_missedTerm == leader.Term)
            {
                _missedTerm--;
            }
        }
    }

    // Owned by the flag that it takes back; never fails.
    private async Task LookAsync()
    {
        for (var looks = 1; looks <= MaxLooks && StillMissed(); looks++)
        {
            await Task.Delay(LookPause, time);
            try
            {
                var state = looks % LooksPerRead == 0 ? await cluster.StateAsync(CancellationToken.None) : cluster.Known;
                if (state is not null && MetadataChannel.LeaderIn(state) is { } leader)
                {
                    Hear(leader);
                }
            }
            catch (ControlPlaneException e)
            {
                LogNoRoute(log, e.Message);
            }
        }

        lock (_gate)
        {
            _looking = false;
        }
    }

    private bool StillMissed()
    {
        lock (_gate)
        {
            return _known is null || _known.Term <= _missedTerm;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to read the route to find the metadata leader: {Reason}")]
    private static partial void LogNoRoute(ILogger log, string reason);
}
