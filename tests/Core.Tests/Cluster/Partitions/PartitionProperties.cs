namespace Baton.Core.Tests.Cluster.Partitions;

/// <summary>
/// Who is reported and who leads, while one after the other nodes die, freeze, or do not reach the storage, and the storage itself fails.
/// </summary>
public sealed class PartitionProperties
{
    /// <summary>From the end of a timeout until a node has looked that watches, or has found that it is the one to watch.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    /// <summary>A failure names its seed: set <c>BATON_SEED</c> to begin there.</summary>
    private static readonly int FirstSeed = Seeds.First + 1;

    [Fact, Tier(Tier.Gate)]
    public void Only_the_silent_are_reported_the_dead_are_in_time_and_a_channel_changes_hands_once_a_cooldown()
    {
        for (var seed = FirstSeed; seed < FirstSeed + Sampled.Count(100, 5_000); seed++)
        {
            try
            {
                Try(new Random(seed));
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"BATON_SEED={seed}\n{e.Message}", e);
            }
        }
    }

    private static void Try(Random random)
    {
        var cluster = new WatchedCluster(random, nodes: random.Next(2, 6), channels: random.Next(1, 5));
        cluster.Pass(TimeSpan.FromSeconds(10));
        for (var round = 0; round < 5; round++)
        {
            if (random.Next(3) == 0)
            {
                cluster.JumpClock(TimeSpan.FromSeconds(random.Next(-7_200, 7_200)));
            }

            if (random.Next(4) == 0)
            {
                FailStorage(cluster, random);
            }
            else
            {
                AilOne(cluster, random);
            }

            Every.Item(cluster.State.Nodes, n => Assert.True(n.Value.IsLive, n.Key));
            Every.Item(cluster.State.Channels, c => Assert.NotNull(c.Value.Leader));
        }

        foreach (var channel in cluster.Changes.GroupBy(c => c.Channel, StringComparer.Ordinal))
        {
            foreach (var c in channel.Zip(channel.Skip(1)))
            {
                Assert.True(c.Second.At - c.First.At >= WatchedCluster.Cooldown, $"{c.First}, {c.Second}");
            }
        }
    }

    private static void AilOne(WatchedCluster cluster, Random random)
    {
        var (nodeId, trouble, began) = (cluster.Draw(), (Trouble)random.Next(5), cluster.Now);
        var (reported, joined) = (cluster.Silences.Count, cluster.State.Nodes[nodeId].Incarnation);
        cluster.Ail(nodeId, trouble);
        cluster.Pass(TimeSpan.FromSeconds(random.Next(1, 20)));
        var ended = cluster.Now;
        cluster.Ail(nodeId, null);
        Rest(cluster);

        var silences = cluster.Silences.Skip(reported).ToList();
        var isSilent = trouble != Trouble.Suspected;
        foreach (var s in silences)
        {
            Assert.True(isSilent && s.NodeId == nodeId && s.At < ended + WatchedCluster.Timeout, $"{trouble} was {nodeId}, and {s}");
        }

        if (isSilent && ended - began > WatchedCluster.Timeout + Grace)
        {
            Assert.True(
                silences.Count > 0 && silences[0].At <= began + WatchedCluster.Timeout + Grace,
                $"{trouble} was {nodeId} from {began} to {ended}: {silences.FirstOrDefault()}");
        }

        // Moved away from once, it joins again once.
        var joins = cluster.State.Nodes[nodeId].Incarnation - joined;
        Assert.True(joins <= 1, $"{trouble} was {nodeId} from {began} to {ended}, and joined {joins} times");
    }

    /// <summary>
    /// Where the storage can be read and takes no beats, a node whose last beat was late may be reported before its observer misses beats
    /// of its own. From then on nobody is, nor after it.
    /// </summary>
    private static void FailStorage(WatchedCluster cluster, Random random)
    {
        var (outage, began, reported) = (random.Next(2) == 0 ? Trouble.CutOff : Trouble.ReadsOnly, cluster.Now, cluster.Silences.Count);
        cluster.Outage = outage;
        cluster.Pass(TimeSpan.FromSeconds(random.Next(1, 30)));
        cluster.Outage = null;
        Rest(cluster);

        var last = outage == Trouble.ReadsOnly ? began + WatchedCluster.Timeout + Grace : TimeSpan.Zero;
        foreach (var s in cluster.Silences.Skip(reported))
        {
            Assert.True(s.At < last, $"{outage} since {began}, and {s}");
        }

        // Two nodes may have been reported, and missed heartbeats have no cooldown. So a channel may leave each of them, once.
        var silent = cluster.Silences.Skip(reported).Select(s => s.NodeId).ToHashSet(StringComparer.Ordinal);
        var moves = cluster.Changes.FindAll(c => c.At >= began);
        foreach (var move in moves)
        {
            Assert.True(move.From is null || silent.Contains(move.From), $"{outage} since {began}, and {move}");
        }

        Assert.Distinct(moves.Select(move => (move.Channel, move.From)));
        cluster.Changes.RemoveAll(moves.Contains);
    }

    // Late messages come too, and the next trouble is not within this one's cooldown.
    private static void Rest(WatchedCluster cluster) => cluster.Pass(WatchedCluster.Cooldown + TimeSpan.FromSeconds(15));
}
