using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Overview;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Overview;

/// <summary>
/// Makes the reports on topics and groups for one reader. It takes the coordinator's metadata unconfirmed, and loads no group, so it
/// causes no write. The reader's rights are those at the end of the survey.
/// </summary>
internal sealed class OverviewReader(OverviewSurveyor surveyor, TopicPolicies policies, IOptions<ClusterSettings> cluster)
{
    public async Task<TopicsReport> TopicsAsync(Coordinator coordinator, UserRequest user, ListQuery query, CancellationToken ct)
    {
        var usage = await surveyor.UsageAsync(ct);
        var state = coordinator.Store.Cached;
        return new TopicOverview(state, user.RightsIn(state), usage).List(cluster.Value.Id, user.Name, query);
    }

    /// <exception cref="ApiException">NotFound.</exception>
    public async Task<TopicReport> TopicAsync(Coordinator coordinator, UserRequest user, string name, ListQuery query, CancellationToken ct)
    {
        var offsets = surveyor.OffsetsAsync(Find(coordinator.Store.Cached), ct);
        var (usage, lag) = (surveyor.UsageAsync(ct), surveyor.LagAsync(ct));
        await Task.WhenAll(offsets, usage, lag);
        var state = coordinator.Store.Cached;
        var (topic, rights) = (Find(state), user.RightsIn(state));
        var readers = new GroupOverview(state, rights, LiveGroups(coordinator)).ReadersOf(topic, (await lag).Report);
        return new TopicOverview(state, rights, await usage).Describe(topic, await offsets, policies.Defaults, readers, query);

        TopicState Find(MetadataState known) => TopicOverview.Find(known, user.RightsIn(known), name) ?? throw NotFound("topic", name);
    }

    public async Task<GroupsReport> GroupsAsync(Coordinator coordinator, UserRequest user, ListQuery query, CancellationToken ct)
    {
        var (at, lag) = await surveyor.LagAsync(ct);
        return GroupsOf(coordinator, user).List(at, lag, query);
    }

    /// <exception cref="ApiException">NotFound.</exception>
    public async Task<GroupReport> GroupAsync(Coordinator coordinator, UserRequest user, string name, ListQuery query, CancellationToken ct)
    {
        var id = GroupsOf(coordinator, user).Find(name) ?? throw NotFound("group", name);
        var survey = await surveyor.GroupAsync(id, AllTopics, ct);
        var groups = GroupsOf(coordinator, user);
        return groups.Find(name) == id ? groups.Describe(id, LiveMembers(coordinator, id), survey, query) : throw NotFound("group", name);

        IReadOnlyList<TopicState> AllTopics() => new GroupOverview(coordinator.Store.Cached, Rights.Superuser, LiveGroups(coordinator))
            .ShownTopics(id, LiveMembers(coordinator, id));
    }

    private static GroupOverview GroupsOf(Coordinator coordinator, UserRequest user)
    {
        var state = coordinator.Store.Cached;
        return new GroupOverview(state, user.RightsIn(state), LiveGroups(coordinator));
    }

    private static Dictionary<string, LiveGroup> LiveGroups(Coordinator coordinator) => coordinator.Sessions.Present.Classic
        .Where(session => !session.Value.IsIdle)
        .ToDictionary(s => s.Key, s => s.Value.Peek(g => new LiveGroup(g.GroupId, g.State, g.Count)), StringComparer.Ordinal);

    private static GroupMembership? LiveMembers(Coordinator coordinator, string groupId) =>
        coordinator.Sessions.Present.Classic.GetValueOrDefault(groupId) is { IsIdle: false } session
            ? session.Peek(group => group.Membership())
            : null;

    private static ApiException NotFound(string kind, string name) => new(ApiErrorCode.NotFound, $"there is no {kind} {Names.Shown(name)}");
}
