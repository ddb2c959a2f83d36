using Baton.Core.Cluster;
using Baton.Core.Transactions;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Groups;
using Baton.Node.Mirror;

namespace Baton.Node.Metadata;

/// <summary>Expires idle state on the primary's metadata leader. A secondary gets the deletions from its primary.</summary>
internal sealed class IdleSweep(
    ChannelTable channels,
    MetadataCopy copy,
    MirrorRole role,
    GroupCoordinator groups,
    ModernCoordinator modern,
    IdleEviction eviction) : IJobSource
{
    private const string Fix = "Fix the cause, or try `baton move __metadata`. Idle groups and transactional ids stay meanwhile.";

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    public async Task SweepAsync()
    {
        if (channels.Find(MetadataChannel.Name) is { } led && role.CheckGroups() is null && copy.State.IsRecovered())
        {
            await eviction.ExpireAsync(led);
            groups.Sweep(led);
            modern.Sweep(led);
        }
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("idle-expiry", Fix, run => SweepAsync().WaitAsync(run.Token))
        {
            Interval = Interval,
            DelaysFirstRun = true,
        },
    ];
}
