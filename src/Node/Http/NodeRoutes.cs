using Baton.Edge.Answers;
using Baton.Edge.Channels;
using Baton.Edge.Naming;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Http.ChannelApi;
using Baton.Node.Http.ClusterApi;
using Baton.Node.Http.CoordinatorApi;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Http.Requests;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Monitoring.Overview;
using Baton.Node.Monitoring.Status;
using Baton.Node.Runtime.Metrics;

namespace Baton.Node.Http;

/// <summary>The request pipeline and every route of a node.</summary>
internal static class NodeRoutes
{
    public static void Map(WebApplication app)
    {
        var metadata = app.Services.GetRequiredService<MetadataCopy>();
        app.Services.GetRequiredService<KnownNames>().Follow(() => metadata.State);
        app.UseNamedAnswers();
        app.UseLinks();
        app.Use(app.Services.GetRequiredService<RequestMetrics>().CountAsync);
        app.UseProblemAnswers();
        app.UseRouting();
        app.Use(app.Services.GetRequiredService<PartitionPaths>().ResolveAsync);
        app.UseAccessCheck();
        app.UseQueryCheck();
        app.Use(PartitionPaths.RejectAsync);
        app.UseChannelNames();
        app.UseTermHeader();
        app.MapStatus();
        app.MapLeadership();
        app.MapOutage();
        NodeProbe.Map(app);
        app.MapRoute();
        app.MapProbe();
        app.MapClusterStatus();
        app.MapServiceCheck();
        app.MapLag();
        app.MapTransactionAdmin();
        app.MapOverview();
        app.MapMessages();
        app.MapOffsets();
        app.MapRecords();
        app.MapScan();
        app.MapDeleteRecords();
        app.MapErase();
        app.MapImport();
        app.MapTransactions();
        app.MapControl();
        app.MapReplicate();
        app.MapRecovery();
        app.MapRepair();
        app.MapRestoreSteps();
        app.MapMetadata();
        app.MapGroups();
        app.MapKafkaTransactions();
        app.MapMirror();
    }
}
