using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// Removes the members that read a topic before a restored one takes its name. A commit has only the name, so they would commit their
/// positions to the restored topic. A rebalance is not enough: members commit before it, and cooperative ones keep their positions.
/// </summary>
/// <remarks>
/// The removals are queued just before the restore, which checks under the log's lock that no member is left. A member gets partitions
/// only when it is in the log, so a later one starts from the restored offsets. A crash in between only makes the members join again.
/// </remarks>
internal sealed class RestoreFence(MetadataStore store, ClassicGroups classic)
{
    /// <summary>Queues the removals that these commands need.</summary>
    /// <exception cref="ApiException">As <see cref="MetadataStore.WriteAsync"/>.</exception>
    public async Task RemoveMembersAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct)
    {
        foreach (var group in Affected(store.Queued, commands))
        {
            if (group.Modern is null)
            {
                classic.Find(group.Name!)?.Ask(
                    (live, now) => live.Leave(live.Membership().Members.Select(m => (m.MemberId, m.InstanceId)), now));
            }
            else
            {
                await store.WriteAsync(MetadataWrite.Decided(head => Emptied(head, group.GroupId)) with { Level = WriteLevel.Queued }, ct);
            }
        }
    }

    /// <summary>Why the commands cannot follow <paramref name="head"/> yet; null if they can.</summary>
    public ApiError? Check(MetadataState head, IReadOnlyList<MetadataCommand> commands) =>
        Affected(head, commands).FirstOrDefault() is { } group
            ? new(ApiErrorCode.Unavailable, $"group {Names.Shown(group.Name)} reads the topic, and its members have just changed: retry")
            : null;

    private static IReadOnlyList<MetadataCommand> Emptied(MetadataState head, string groupId) =>
        head.Groups.GetValueOrDefault(groupId) is { Modern: { } modern, Name: { } name }
            ? IdleState.Dated(head, groupId, name, ModernGroup.Empty with { Epoch = modern.Epoch + 1 })
            : [];

    // A restore that will be rejected removes nobody, and a secondary's members are those of its primary.
    private IEnumerable<ConsumerGroup> Affected(MetadataState state, IReadOnlyList<MetadataCommand> commands) =>
        commands.Any(c => c is RestoreTopic) && store.CheckRole() is null && MetadataRules.CheckAll(state, commands) is null
            ? Subscribers.OfReplacedTopics(state, commands)
            : [];
}
