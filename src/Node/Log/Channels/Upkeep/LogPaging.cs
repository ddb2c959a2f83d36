using Baton.Edge.Jobs;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Channels.Upkeep;

/// <summary>Keeps the manifests and states of led channels small by paging. That converts the logs of earlier versions too.</summary>
internal sealed class LogPaging(ChannelTable channels) : IJobSource
{
    /// <summary>Each takes four to eight calls, so this is about a journal's meter.</summary>
    private const int ChannelsPerSecond = 8;

    private const string Fix = "Check that the node may write and delete in the container wal. Failovers get slower meanwhile.";

    private Queue<LedChannel> _due = [];
    private string? _failure;

    public IEnumerable<Job> Jobs() =>
        [new("log-paging", Fix, RunAsync) { Interval = TimeSpan.FromSeconds(1), HungAfter = TimeSpan.FromHours(1) }];

    private async Task RunAsync(JobRun run)
    {
        await channels.YieldToClientsAsync(run.Token);
        if (_due.Count == 0)
        {
            // In rounds, so that failing channels hold up no other. The longest go first, since a full row fails its next flush.
            var held = channels.Held();
            _due = new(held.Where(led => led.Log.Index.IsPagingDue).OrderByDescending(led => led.Log.Storage.Manifest.AllSegments.Count()));
            _failure = null;

            // A previous leader's paging may have come in late, and lookups leave ranges behind.
            foreach (var led in held.Where(led => led.Log.Storage.Manifest is { HasPages: true } or { Compacted: not null }))
            {
                led.Log.Index.FollowManifest();
            }
        }

        List<LedChannel> next = [];
        while (next.Count < ChannelsPerSecond && _due.TryDequeue(out var led))
        {
            next.Add(led);
        }

        await Task.WhenAll(next.Select(led => PageAsync(led, run.Token)));
        if (_failure is not null)
        {
            run.Fail(_failure);
        }
    }

    private async Task PageAsync(LedChannel led, CancellationToken ct)
    {
        try
        {
            await led.Log.Index.PageAsync(ct);
        }
        catch (Exception e) when (e is WalFaultedException or WalDamagedException)
        {
            _failure = $"channel {led.Name}: {e.Message}";
        }
    }
}
