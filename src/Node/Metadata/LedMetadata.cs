using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Producers;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Node.Channels;

namespace Baton.Node.Metadata;

/// <summary>
/// The metadata on the leader of <c>__metadata</c>. Its <see cref="LedChannel"/> decides and applies commands under the channel's lock,
/// against everything appended so far. A state is published to readers when it is durable.
/// </summary>
/// <param name="recovered">What the log had led to when it was opened.</param>
/// <param name="copy">What readers see.</param>
internal sealed class LedMetadata(MetadataState recovered, MetadataCopy copy) : IChannelObserver
{
    private readonly ConcurrentQueue<(long Lsn, WalRecord Record)> _unpublished = new();
    private readonly Lock _publishing = new();

    /// <summary>The state with everything that was handed to the log. Changed in the channel's turn only; may be ahead of what is durable.</summary>
    public MetadataState Head { get; private set; } = recovered;

    /// <summary>Use it under the channel's lock.</summary>
    public ProducerIdIssuer ProducerIds { get; } = new();

    /// <summary>A transaction has its markers, and its completion is not durable yet.</summary>
    public bool HasQueuedCompletion => copy.State.Transactions.ById.Keys.Any(IsComplete);

    /// <summary>Whether a transaction of the published state has at least its completion queued.</summary>
    public bool IsComplete(long txnId) => !Head.Transactions.ById.ContainsKey(txnId);

    /// <summary>What an encoded command takes in an append.</summary>
    public static long SizeOf(MessageBody command) => MetadataBatches.SizeOf(command.Payload.GetValueOrDefault().Length);

    /// <summary>Decides about commands. A repeat, by its producer's stamp, is answered as the first time, whatever the state has become since.</summary>
    /// <exception cref="ApiException">The state refuses one of them: then none is written.</exception>
    public Prepared<WriteAnswer> Prepare(
        ChannelMachine machine, IReadOnlyList<MetadataCommand> commands, AppendRequest encoded, Moment now)
    {
        if (encoded.Messages.Sum(SizeOf) is var bytes && MetadataBatches.WriteBytes is var limit && bytes > limit.Max
            && !IsWithinReleasedLimits(encoded, bytes))
        {
            var detail = $"The write has {bytes} bytes, and the limit {limit.Name} is {limit.Max}.";
            throw new ApiException(new ApiError(ApiErrorCode.PayloadTooLarge, detail) { Limit = limit });
        }

        var prepared = machine.PrepareAppend(encoded, now);
        return prepared.Error is null && prepared.Records.Count > 0 && MetadataRules.CheckAll(Head, commands) is { } refused ? throw refused.ToException() : prepared;
    }

    /// <summary>Publishes the recovered state.</summary>
    public void Begin(ChannelMachine machine) => copy.Load(Head, machine);

    public void OnApplied(in AppliedRecord applied)
    {
        Head = Head.Apply(applied.Lsn, applied.Record);
        _unpublished.Enqueue((applied.Lsn, applied.Record));
    }

    public void OnDurable(in AppliedAppend append)
    {
        var (state, records) = (append.Metadata!, new List<(long Lsn, WalRecord Record)>(append.Count));
        lock (_publishing)
        {
            while (_unpublished.TryPeek(out var next) && next.Lsn <= state.LastLsn && _unpublished.TryDequeue(out next))
            {
                records.Add(next);
            }

            copy.Publish(state, CollectionsMarshal.AsSpan(records));
        }
    }

    /// <summary>This node leads no more: until now its copy was the leader's.</summary>
    public void End() => copy.SeenLeaderAt(copy.State.LastLsn);

    // Versions before 0.4.0 bounded a write only as any channel's append, and what they accepted stays accepted.
    private static bool IsWithinReleasedLimits(AppendRequest encoded, long bytes) =>
        bytes <= WalBatchCodec.MaxSizeBytes - WalBatchCodec.HeaderSizeBytes
        && encoded.Messages.Count <= ChannelLimits.Default.MaxMessages
        && encoded.Messages.All(m => m.Payload.GetValueOrDefault().Length <= ChannelLimits.Default.MaxPayloadBytes);
}
