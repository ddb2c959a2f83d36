using System.Runtime.CompilerServices;
using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>The group coordinator. A group has one member, the last that joined. A null response stands for a retriable error.</summary>
internal sealed class Groups(World world, ModelChannel log)
{
    private bool IsActive => log.Node.AcceptsWrites(log.Head) && log.Node.AcceptsWrites(log.Durable);

    private long FenceId => log.Node.Sync is { Phase: SyncPhase.Unconfirmed } sync ? sync.FenceId : 0;

    public static bool Has(MetadataState state, Member member) =>
        state.Groups.GetValueOrDefault(member.Group)?.Membership is { Members: [var only] } membership
        && (only.MemberId, membership.Generation) == (member.Id, member.Generation);

    /// <summary>Begins the next generation. That does not wait for the secondary.</summary>
    public async Task<Member?> JoinAsync(string group, string? memberId = null)
    {
        var (id, last) = (memberId ?? $"m{world.NewId()}", log.Head.Groups.GetValueOrDefault(group)?.Membership?.Generation ?? 0);
        var member = new Member(group, id, last + 1, log.Node.Epoch, FenceId);
        var membership = new GroupMembership(last + 1, "consumer", "range", id, [new(id, null, "", "", 1, 1, [], [])]);
        return IsActive && await log.WriteAsync("member", [new SetGroupMembership(group, group, membership)]) ? member : null;
    }

    public async Task<StrongBox<long>?> FetchOffsetAsync(string group, int partition)
    {
        if (!await log.StillLeadsAsync() || !IsActive)
        {
            return null;
        }

        var isPending = log.Durable.Transactions.ById.Values.Any(t => t.Offsets.Any(o => o.GroupId == group));
        return isPending && world.Fault != PlantedFault.UnstableOffsets ? null : new(World.OffsetOf(log.Durable, group, partition));
    }

    /// <summary>A commit and a heartbeat. The response has the member as it is now, or none if the group does not have it.</summary>
    public async Task<StrongBox<Member?>?> CommitAsync(Member member, int partition, long offset)
    {
        if (!IsActive || !Has(log.Head, member))
        {
            return IsActive ? new(null) : null;
        }

        if (FenceId != 0 && member.FenceId != FenceId)
        {
            return world.Fault == PlantedFault.GenerationNotRenewed ? new(member with { FenceId = FenceId })
                : await JoinAsync(member.Group, member.Id) is { } renewed ? new(renewed)
                : null;
        }

        world.Rules.HasUnawareMember |= member.ClusterEpoch != log.Node.Epoch && member.FenceId != world.Rules.LastFenceId;
        var (lsn, role) = (log.Head.LastLsn + 1, log.Node.Role);
        var isDurable = await log.WriteAsync("offset", [new CommitOffset(member.Group, World.Topic, partition, offset)]);
        return isDurable && await log.ConfirmAsync(lsn, role) ? new(member) : null;
    }
}
