using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Node.Channels;
using Baton.Node.Leadership;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata;

/// <summary>Commands at the leader: checked, written, applied; with <c>Metadata:Commit = Quorum</c> confirmed by a majority; and new topics given their leaders, before they are answered.</summary>
internal sealed class MetadataWriter(MetadataCopy copy, TopicInitializer initializer, LeaderHints hints, MetadataMetrics metrics, IOptions<MetadataSettings> settings, IOptions<NodeSettings> node)
{
    /// <summary>Writes commands, all or none.</summary>
    /// <exception cref="ApiException">The state refuses one; or the log, a majority or the control plane is not there.</exception>
    public async Task<MetadataCommandsResponse> WriteAsync(LedChannel led, IReadOnlyList<MetadataCommand> commands, ProducerStamp? producer, CancellationToken ct)
    {
        IReadOnlyList<MetadataCommand> whole = [.. commands.Select(c => MetadataRules.WithDefaults(c, settings.Value.DefaultPartitions, settings.Value.DefaultReplicationFactor))];
        List<string> toPlace = [.. whole.Select(c => (c as CreateTopic)?.Name ?? (c as GrowTopic)?.Name).OfType<string>()];
        if (toPlace.Count > 0)
        {
            await RefuseImpossibleAsync(whole, ct);
        }

        var written = await led.CommandAsync(whole, producer);
        metrics.Written(whole.Count);
        if (settings.Value.Commit == MetadataCommit.Quorum)
        {
            await ConfirmAsync(led, written.LastLsn, ct);
        }

        if (toPlace.Count > 0)
        {
            await initializer.InitializeAsync(led, toPlace, TimeSpan.FromMilliseconds(settings.Value.ForwardTimeoutMs), ct);
        }

        return new MetadataCommandsResponse(written.FirstLsn, written.LastLsn, led.Term, node.Value.Id, MetadataViews.Created(copy.State, whole, written.FirstLsn, written.LastLsn));
    }

    // A topic whose channels cannot be would be in the log for good, and never have leaders. What the state refuses, or has done already,
    // is left to it; a channel that comes up a moment later is met by the initializer.
    private async Task RefuseImpossibleAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        var state = copy.State;
        var wanted = commands.SelectMany(c => NewChannels(state, c)).Distinct().Take(PartitionInitializer.MaxChannels).ToList();
        if (wanted.Count == 0 || await hints.AllThereAsync(ct) is not { } there)
        {
            return;
        }

        // Another's creation may have been sooner; the state knows its topic by now.
        var (topic, taken) = wanted.Find(w => there.Contains(w.Channel));
        if (taken is not null && copy.State.FindPartition(taken) is null)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"topic {topic} cannot {(state.Topics.ContainsKey(topic) ? "grow" : "be created")}: its partitions need channels of "
                + $"their own, and there is a channel {taken} already, which is no topic's. Choose another name");
        }

        if (PartitionInitializer.CheckRoom(there.Count, wanted.Count(w => !there.Contains(w.Channel))) is { } full)
        {
            throw full.ToException();
        }
    }

    private static IEnumerable<(string Topic, string Channel)> NewChannels(MetadataState state, MetadataCommand command)
    {
        var (name, partitions) = command switch
        {
            CreateTopic c when !state.Topics.ContainsKey(c.Name) => (c.Name, c.Partitions!.Value),
            GrowTopic c => (c.Name, c.Partitions),
            _ => ("", 0),
        };
        var topic = state.Topics.GetValueOrDefault(name);
        return Enumerable.Range(0, Math.Clamp(partitions, 0, MetadataLimits.MaxPartitionsPerTopic))
            .Skip(topic?.PartitionCount ?? 0)
            .Select(p => (name, PartitionChannels.NameOf(name, p, topic?.Generation ?? state.NextGeneration(name))));
    }

    private async Task ConfirmAsync(LedChannel led, long lsn, CancellationToken ct)
    {
        // This node is one of them, and has it.
        var nodes = copy.State.Nodes;
        var others = nodes.Count / 2;
        if (!await led.WaitForFollowersAsync(lsn, others, n => n != node.Value.Id && nodes.ContainsKey(n), TimeSpan.FromMilliseconds(settings.Value.QuorumTimeoutMs), ct))
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"the commands are in the log, but {others} other nodes have not confirmed LSN {lsn} within {settings.Value.QuorumTimeoutMs} ms (Metadata:QuorumTimeoutMs): look before you send them again, or set Metadata:Commit to Wal")
            {
                RetryAfterSeconds = 1,
            };
        }
    }
}
