using System.Runtime.InteropServices;
using Baton.Core.Log.Producers;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Pairs.Protection;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Wal;

namespace Baton.Node.Metadata;

/// <summary>Commands that are queued.</summary>
/// <param name="FirstLsn">Their first LSN.</param>
/// <param name="LastLsn">Their last LSN. Without commands, that of <paramref name="Before"/>.</param>
/// <param name="Commands">How many they are.</param>
/// <param name="Before">The state that they were decided on.</param>
/// <param name="Durable">Completes when readers see <paramref name="LastLsn"/>: see <see cref="ChannelLog.SettledAsync"/>.</param>
internal sealed record MetadataAppend(long FirstLsn, long LastLsn, int Commands, MetadataState Before, Task Durable)
{
    /// <summary>The time of the first command's record.</summary>
    public DateTimeOffset At { get; init; }

    /// <summary>They change definitions, or repeat commands that did. See <see cref="MetadataState.LastDefinitionLsn"/>.</summary>
    public bool ChangesDefinitions { get; init; }

    /// <summary>What its <see cref="AppendAudit"/> has found. Empty for a retry.</summary>
    public IReadOnlyList<MetadataChange> Changes { get; init; } = [];
}

/// <summary>Who asks for an append, and what it changes in the state before it, at its time.</summary>
internal sealed record AppendAudit(Author Author, Func<MetadataState, DateTimeOffset, IReadOnlyList<MetadataChange>> Describe);

/// <summary>
/// The log of <c>__metadata</c> at its leader. Commands are checked under the log's lock against everything queued so far. A state is
/// published to this node's <see cref="MetadataCopy"/> when it is durable. Only the coordinator's store appends.
/// </summary>
internal sealed class MetadataLog : IChannelObserver
{
    private readonly MetadataCopy _copy;
    private readonly ProducerIdIssuer _producerIds = new();
    private readonly PendingStates<(MetadataState State, List<(long Lsn, WalRecord Record)> Records)> _unpublished;
    private List<(long Lsn, WalRecord Record)> _applied = [];

    public MetadataLog(
        ChannelLog log, ChannelMirror mirror, LeaderFeed replicas, RoundTripCheck roundTrips, MetadataState recovered, MetadataCopy copy)
    {
        (Log, Mirror, Replicas, RoundTrips, Head, _copy) = (log, mirror, replicas, roundTrips, recovered, copy);
        _unpublished = new(append => copy.Publish(append.State, CollectionsMarshal.AsSpan(append.Records)));
        copy.Load(recovered, log.Machine);
    }

    public ChannelLog Log { get; }

    /// <summary>How far the other clusters have the metadata.</summary>
    public ChannelMirror Mirror { get; }

    /// <summary>The other nodes that follow it.</summary>
    public LeaderFeed Replicas { get; }

    public RoundTripCheck RoundTrips { get; }

    /// <summary>An append is noted when it is queued, so before a secondary can get it.</summary>
    public AuthorNotes Authors { get; } = new();

    /// <summary>The state with every command that is queued. It changes under the log's lock only.</summary>
    public MetadataState Head { get; private set; }

    /// <summary>
    /// Queues the commands that <paramref name="decide"/> makes of <see cref="Head"/>, all or none, with nothing between.
    /// </summary>
    /// <exception cref="ApiException">The state rejects one; or what any append may fail with.</exception>
    public Task<MetadataAppend> AppendAsync(Func<MetadataState, EncodedCommands?> decide, AppendAudit? audit, CancellationToken ct) =>
        Log.WriteLockedAsync(() => QueueAsync(decide, audit), ct);

    /// <summary>Queues the record of a new producer id. The id may be given out when that record, or a later one, is durable.</summary>
    public Task<(long ProducerId, Task Durable)> AppendProducerIdAsync(Func<ReplicateStanding?> standing, IdSource ids) =>
        Log.WriteLockedAsync(async () =>
        {
            var (producerId, record) = _producerIds.Prepare(Log.Machine, Head, standing(), Log.Now, ids);
            return (producerId, await Log.QueueAsync(record));
        });

    /// <summary>Returns when every durable change of definitions is in the channel's own log as well as in the journal.</summary>
    /// <exception cref="ApiException">Unavailable. Never NotLeader, which would say that the change has not taken effect.</exception>
    public async Task CopyDefinitionsAsync()
    {
        try
        {
            await Log.Storage.EnsureFlushedAsync(Head.LastDefinitionLsn);
        }
        catch (Exception e) when (e is WalFencedException or WalFaultedException or WalDamagedException or ObjectDisposedException)
        {
            var why = $"the change is in the journal, but its second copy was not written; check before you retry: {e.Message}";
            throw new ApiException(ApiErrorCode.Unavailable, why) { RetryAfterSeconds = 1 };
        }
    }

    public void OnApplied(in AppliedRecord applied)
    {
        Head = Head.Apply(applied.Lsn, applied.Record);
        _applied.Add((applied.Lsn, applied.Record));
    }

    public void OnAppended(IReadOnlyList<WalRecord> records)
    {
        _unpublished.Add(Head.LastLsn, (Head, _applied));
        _applied = [];
    }

    public void OnDurable(in DurableAppend append) => _unpublished.PublishThrough(append.LastLsn);

    // Until now this node's copy was the leader's.
    public void OnEnded(LeadershipEnd reason) => _copy.SeenLeaderAt(_copy.State.LastLsn);

    private async Task<MetadataAppend> QueueAsync(Func<MetadataState, EncodedCommands?> decide, AppendAudit? audit)
    {
        var (before, machine) = (Head, Log.Machine);
        if (decide(before) is not { } encoded)
        {
            return new MetadataAppend(before.LastLsn + 1, before.LastLsn, Commands: 0, before, Log.Tail);
        }

        var prepared = MetadataAppends.Prepare(machine, before, encoded.Commands, encoded.Append, Log.Now);
        var answer = prepared.Answer;
        var at = answer is null ? default : TimeTicks.ToInstant(answer.TimeTick - (answer.LastLsn - answer.FirstLsn));
        var changes = audit is not null && answer?.LastLsn > before.LastLsn ? audit.Describe(before, at) : [];

        // It throws if the append was rejected.
        var durable = await Log.QueueAsync(prepared);
        if (audit is not null)
        {
            Authors.Add(answer!.LastLsn, changes, audit.Author);
        }

        return new MetadataAppend(answer!.FirstLsn, answer.LastLsn, encoded.Commands.Count, before, durable)
        {
            At = at,
            Changes = changes,
            ChangesDefinitions = Head.LastDefinitionLsn > before.LastLsn || encoded.Commands.Any(command => command.ChangesDefinitions),
        };
    }
}
