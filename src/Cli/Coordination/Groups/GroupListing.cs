using Baton.Cli.Access.Login;
using Baton.Cli.Metadata;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Coordination.Groups;

/// <summary>Reads groups as their coordinator has them.</summary>
internal static class GroupListing
{
    /// <summary>What Kafka clients call the group.</summary>
    public static string KafkaName(this GroupView group) => group.Name ?? group.GroupId;

    /// <summary>The offset as the consumer has committed it; −1 if it was deleted.</summary>
    public static long Committed(this GroupOffsetView offset) => offset.KafkaOffset ?? Offsets.Of(offset.Offset);

    /// <summary>A committed offset for a table.</summary>
    public static string Show(long committed) => committed == CommittedOffset.LogStart.Offset ? "start" : Lines.Number(committed);

    /// <summary>The offsets of a group that were not deleted, by the stored name of their topic and by partition.</summary>
    public static Dictionary<(string Topic, int Partition), GroupOffsetView> CommittedOffsets(this GroupView? group) =>
        (group?.Offsets ?? []).Where(o => o.Committed() != CommittedOffset.None.Offset).ToDictionary(o => (o.Topic, o.Partition));

    /// <summary>All groups, without their offsets.</summary>
    public static Task<IReadOnlyList<GroupView>> ReadAllAsync(ClusterApi cluster, CancellationToken ct) =>
        MetadataClient.AllAsync(cluster, MetadataRoutes.ListGroups.WithFlag(InQuery.Live), page => page.Groups, ct);

    /// <summary>One group, as <see cref="FindAsync"/>.</summary>
    /// <exception cref="RefusedException">There is none.</exception>
    public static async Task<GroupView> ReadAsync(ClusterApi cluster, string name, CancellationToken ct) =>
        await FindAsync(cluster, name, ct) ?? throw await NotFoundAsync(cluster, name, ct);

    /// <summary>The group of that Kafka name, or else of that id; null if there is none.</summary>
    public static async Task<GroupView?> FindAsync(ClusterApi cluster, string name, CancellationToken ct)
    {
        var id = KafkaNames.GroupOf(name);
        try
        {
            return await FindByIdAsync(cluster, id, ct)
                ?? (id != name && Names.IsValidId(name) ? await FindByIdAsync(cluster, name, ct) : null);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden) && id != name)
        {
            await CommandRights.RequireDescribeAsync(cluster, AclResource.Group, name, ct);
            return null;
        }
        catch (RefusedException e)
        {
            throw e.WithName(id, name);
        }
    }

    /// <summary>The refusal for a group that does not exist, with the closest name that does.</summary>
    public static async Task<RefusedException> NotFoundAsync(ClusterApi cluster, string name, CancellationToken ct) =>
        ResourceCommand.NotFound("group", name, (await ReadAllAsync(cluster, ct)).Select(KafkaName));

    private static async Task<GroupView?> FindByIdAsync(ClusterApi cluster, string id, CancellationToken ct)
    {
        try
        {
            var route = MetadataRoutes.ReadGroup.At(id).WithFlag(InQuery.Live);
            var response = await MetadataClient.AskAsync(cluster, route, ct);
            return response.Group;
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound))
        {
            return null;
        }
    }
}
