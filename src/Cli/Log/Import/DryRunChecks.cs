using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Limits;

namespace Baton.Cli.Log.Import;

/// <summary>What a real run learns from the cluster's refusal of a write, and a dry run has to ask for.</summary>
internal static class DryRunChecks
{
    /// <summary>Refuses if the cluster takes no writes, or would wait in vain for a secondary.</summary>
    /// <param name="asked">The command line.</param>
    /// <param name="topics">The topics to be changed; null for ACLs, which every pair mirrors.</param>
    /// <param name="endsImport">The change waits for the secondaries whatever the RPO is.</param>
    /// <param name="ct">Gives up.</param>
    public static async Task RequireWritableAsync(Asked asked, IEnumerable<string>? topics, bool endsImport, CancellationToken ct)
    {
        const string Subject = "whether the cluster and its secondaries accept the change";
        var mirror = await ReadAsync(asked, PairRoutes.ReadMirror, Subject, ct);
        if (mirror?.Topics is not { } filter || topics?.Any(filter.Matches) == false)
        {
            return;
        }

        // The status of a cluster whose metadata leader did not respond.
        if (mirror is { TakesWrites: false, TopicCount: 0, Links: [], Problems: [var reason] })
        {
            await SayUncheckedAsync(Subject, reason);
            return;
        }

        if (!mirror.TakesWrites)
        {
            throw new RefusedException("this cluster takes no writes. Run the command against the primary, which `baton status` names.");
        }

        var waits = endsImport || mirror is { Sync: SyncPhase.On, Witness: null };
        foreach (var secondary in mirror.Links.Where(link => waits && !KeepsUp(link)).Select(link => link.ClusterId))
        {
            if ((await MirrorWait.UntilConnectedAsync(asked, secondary, ct)).Links.Any(l => l.ClusterId == secondary && !KeepsUp(l)))
            {
                throw new RefusedException(Printable.Plain(
                    $"cluster {secondary} must confirm the change, and is disconnected or far behind. `baton status` shows why. "
                    + $"If it is gone, run `baton detach {secondary}`."));
            }
        }
    }

    /// <summary>Why the cluster would not create the plan's new partitions.</summary>
    public static async Task<List<string>> NewPartitionProblemsAsync(Asked asked, ImportPlan plan, CancellationToken ct)
    {
        var added = plan.Usable.SelectMany(topic => NewChannelsOf(topic, plan), (topic, channel) => (topic.Name, Channel: channel))
            .ToList();
        if (added.Count == 0 || await ReadAsync(asked, TopologyRoutes.ReadTopology, "the room for new partitions", ct) is not { } topology)
        {
            return [];
        }

        var plain = topology.Channels.Where(channel => channel.TopicId is null).ToDictionary(c => c.Name, StringComparer.Ordinal);
        var problems = added.Where(wanted => plain.ContainsKey(wanted.Channel.Name))
            .Select(wanted => $"{wanted.Name}: channel {wanted.Channel.Name} exists and belongs to no topic")
            .ToList();
        List<WantedChannel> all =
        [
            .. plain.Values.Select(channel => new WantedChannel(channel.Name, channel.Replicas.Count + 1)),
            .. plan.Existing.SelectMany(t => t.Partitions, (t, partition) => new WantedChannel(partition.Channel, t.ReplicationFactor)),
            .. added.Select(wanted => wanted.Channel),
        ];
        if (all.Count > Caps.Channels.Max)
        {
            problems.Add($"all topics: Baton would have {all.Count} partitions, and takes at most {Caps.Channels.Max}");
        }
        else if (StateSize.CheckRoom(ClusterState.Empty(topology.ClusterId), all) is not null)
        {
            problems.Add($"all topics: the replicas of {all.Count} partitions would exceed the limit {Caps.ClusterStateBytes.Name}");
        }

        return problems;
    }

    private static IEnumerable<WantedChannel> NewChannelsOf(PlannedTopic topic, ImportPlan plan)
    {
        var creation = new CreateTopic(KafkaNames.TopicOf(topic.Name), topic.Source!.PartitionCount);
        var created = MetadataState.Empty.Apply(1, DateTimeOffset.UnixEpoch, creation).Topics[creation.Name];
        var factor = topic.ReplicationFactor ?? plan.Defaults.ReplicationFactor;
        return topic.Source.Partitions.Where(id => !topic.HasInBaton(id))
            .Select(id => new WantedChannel(created.ChannelOf(id.Index), factor));
    }

    private static bool KeepsUp(MirrorLink link) => link.IsConnected && (link.LagMs ?? 0) < ImportSession.Timeout.TotalMilliseconds;

    // The real run needs no control plane, so its outage fails no dry run either.
    private static async Task<T?> ReadAsync<T>(Asked asked, HttpRoute<T> route, string subject, CancellationToken ct)
        where T : class
    {
        try
        {
            return await asked.Cluster.CallAsync(route, ct);
        }
        catch (CannotLookException e)
        {
            await SayUncheckedAsync(subject, e.Message);
            return null;
        }
    }

    private static Task SayUncheckedAsync(string subject, string reason) =>
        ExitCode.SayAsync(Printable.Plain($"Could not check {subject}. {reason}"));
}
