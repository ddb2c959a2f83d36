using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Tests.Replication;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>The operator and the control planes: attach, switchover and forced promotion.</summary>
internal sealed class ModelOperator(MirrorWorld world)
{
    /// <summary>The cluster that the operator means to be the primary. Former ones may still take writes.</summary>
    public ModelCluster Primary { get; private set; } = world.Clusters[0];

    /// <summary>Attaches a new secondary, an old primary, or the secondary of an old primary.</summary>
    public void Attach(ModelCluster cluster)
    {
        var isAttached = cluster.Source == Primary.Id && cluster.Inbox.Count == 0 && Primary.Targets.Contains(cluster.Id);
        if (cluster == Primary || isAttached || Primary.Standing.Mirror is { Source: not null } or { HandingOverTo: not null })
        {
            return;
        }

        var configuration = Star(Primary.Id, Primary.Targets.Union([cluster.Id]));
        Send(cluster, configuration);
        Send(Primary, configuration);
        cluster.Inbox.Clear();
        world.Note("attach", $"{cluster} to {Primary}");
    }

    /// <summary>Promotes a secondary by force. No other cluster is told.</summary>
    public void Promote(ModelCluster cluster)
    {
        if (cluster.Source is null)
        {
            return;
        }

        cluster.Inbox.Clear();
        cluster.Configure(Star(cluster.Id, []), forced: true);
        if (world.Fault == PlantedFault.PromotionKeepsEpoch)
        {
            cluster.Standing = cluster.Standing with { Mirror = cluster.Standing.Mirror! with { TookOver = true } };
        }

        Primary = cluster;
        world.Note("promote", $"{cluster}");
    }

    /// <summary>Gives up a promotion, and goes on with an old primary that has lived on.</summary>
    public void GoBackTo(ModelCluster cluster)
    {
        if (cluster != Primary && cluster.Standing.Mirror is { Source: null })
        {
            Primary = cluster;
            world.Note("go back", $"to {cluster}");
        }
    }

    public void BeginSwitchover(ModelCluster successor)
    {
        if (Primary.Standing.Mirror is { HandingOverTo: null } && Primary.Targets.Contains(successor.Id) && successor.Source == Primary.Id)
        {
            Primary.HandOverTo(successor.Id);
            world.Note("pause", $"{Primary} for {successor}");
        }
    }

    /// <summary>Sends the new configuration if the successor has everything.</summary>
    public void FinishSwitchover()
    {
        if (Primary.Standing.Mirror?.HandingOverTo is not { } id || (!IsDrained(id) && world.Fault != PlantedFault.SwitchoverWithoutDrain))
        {
            return;
        }

        var (old, successor) = (Primary, world.Cluster(id));
        world.Note("switchover", $"{old} to {successor}");
        if (successor.Source == old.Id)
        {
            world.Rules.CheckHandover(old, successor);
        }

        Send(old, Star(id, old.Targets.Where(t => t != id).Append(old.Id)));
        Primary = successor;
    }

    public void CallOffSwitchover()
    {
        if (Primary.Standing.Mirror?.HandingOverTo is not null)
        {
            Primary.HandOverTo(null);
            world.Note("resume", $"{Primary}");
        }
    }

    /// <summary>The configurations that the cluster's source has sent arrive.</summary>
    public void Deliver(ModelCluster cluster)
    {
        while (cluster.Inbox.TryDequeue(out var configuration))
        {
            var source = cluster.Source;
            cluster.Configure(configuration);
            world.Note("configure", $"{cluster} follows '{cluster.Source}'");
            if (cluster.Source != source)
            {
                cluster.Inbox.Clear();
            }
        }
    }

    private static ReplicateConfiguration Star(string primary, IEnumerable<string> secondaries)
    {
        string[] ids = [primary, .. secondaries];
        ReplicateCluster[] clusters = [.. ids.Select(id => Configurations.Named(id, $"{id}-ch0"))];
        return Configurations.Of(clusters, [.. ids[1..].Select(id => (primary, id))]) with { Topics = TopicFilter.All };
    }

    private void Send(ModelCluster cluster, ReplicateConfiguration configuration)
    {
        foreach (var target in cluster.Targets.Select(world.Cluster).Where(t => t.Source == cluster.Id))
        {
            target.Inbox.Enqueue(configuration);
        }

        cluster.Inbox.Clear();
        cluster.Configure(configuration);
    }

    // By what the primary knows, as in MirrorSurvey: every node has heard the pause, and the successor has said since that it is equal.
    private bool IsDrained(string successor)
    {
        var version = Primary.Standing.Version;
        return Primary.Nodes.All(n => n.Standing.Version == version)
            && Primary.MetadataAcks.GetValueOrDefault(successor) == new Ack(Primary.Metadata.LastLsn, version)
            && Primary.Partitions.Select(p => p.Log)
                .All(log => log.Acks.GetValueOrDefault(successor) == new Ack(log.Machine.LastLsn, version, log.StartLsn));
    }
}
