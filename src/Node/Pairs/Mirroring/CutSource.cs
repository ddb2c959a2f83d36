using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Chooses the states that become one secondary's cuts: one at a time, each the latest when its barrier begins. Only the secondary's
/// requests drive it. It is kept in memory, and begins anew with a complete sync.
/// </summary>
internal sealed class CutSource(Barriers barriers, string clusterId, TimeProvider time)
{
    private readonly Lock _gate = new();
    private MetadataState? _sent;
    private Candidate? _candidate;
    private volatile Heard? _heard;

    /// <summary>The mirror state that the secondary has durably.</summary>
    public MirrorState? Known { get; set; }

    /// <summary>Its last request, with the age that its cut has now.</summary>
    public MirrorMetadataRequest? Request => _heard is var (request, arrivedAt)
        ? request with { CutAgeMs = request.CutAgeMs + (long)time.GetElapsedTime(arrivedAt).TotalMilliseconds }
        : null;

    /// <summary>The LSN of the complete sync that it began with. A secondary without a cut takes that one's groups.</summary>
    public long CompleteLsn { get; init; }

    /// <summary>The state of the last cut that it has chosen.</summary>
    public MetadataState? Sent => _sent;

    /// <summary>The cut to send; or else a task that completes when there may be one.</summary>
    /// <param name="request">The request.</param>
    /// <param name="now">The latest state.</param>
    /// <param name="arrivedAt">The timestamp of the request's arrival.</param>
    public (PortableCut? Cut, Task? Round) Next(MirrorMetadataRequest request, MetadataState now, long arrivedAt)
    {
        lock (_gate)
        {
            _heard = new Heard(request, arrivedAt);
            var before = _sent?.LastLsn == request.CutLsn ? _sent : null;
            var isSynchronous = now.Mirror!.Sync is { Phase: SyncPhase.On };
            if (_candidate is null || !CutBarrier.CanPass(_candidate.State, now))
            {
                _candidate = null;
                var changes = PortableMetadata.Between(before, now, clusterId);

                // Under RPO 0, whatever a commit rests on was at the secondary before a client learnt of it.
                if (changes.IsEmpty || (isSynchronous && request.Cut is { IsSynchronous: true }))
                {
                    return (Send(now, changes, time.GetTimestamp()), null);
                }

                _candidate = new(now, time.GetTimestamp(), CutBarrier.OfCut(now));
            }

            if (_candidate is { Round.IsCompleted: true, Round.Result: true } passed)
            {
                _candidate = null;
                var changes = PortableMetadata.Between(before, passed.State, clusterId);

                // A late request may have chosen a state that the secondary has. An empty cut would say that it has the latest.
                return changes.IsEmpty ? Next(request, now, arrivedAt) : (Send(passed.State, changes, passed.TakenAt), null);
            }

            if (_candidate.Round is not { IsCompleted: false })
            {
                var barrier = _candidate.Barrier;
                var metadataLsn = isSynchronous ? _candidate.State.LastLsn : 0;

                // An earlier acknowledgement may be of a log that the secondary has given up, unless a cut has covered it since.
                var needsNewAcks = request.Coverage != CutCoverage.AllTopics && before is null;
                _candidate.Round = Task.Run(() => barriers.TryPassAsync(barrier, request.ClusterId, metadataLsn, needsNewAcks));
            }

            return (null, _candidate.Round);
        }

        PortableCut Send(MetadataState state, PortableMetadata changes, long takenAt)
        {
            _sent = state;
            var cut = new PortableCut(changes, (long)time.GetElapsedTime(arrivedAt, takenAt).TotalMilliseconds);
            return state.Mirror!.Added is { Copying: [_, ..] copying } ? cut with { IncompleteTopics = copying } : cut;
        }
    }

    private sealed record Heard(MirrorMetadataRequest Request, long ArrivedAt);

    private sealed record Candidate(MetadataState State, long TakenAt, CutBarrier Barrier)
    {
        public Task<bool>? Round { get; set; }
    }
}
