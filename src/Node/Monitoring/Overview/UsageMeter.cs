using Baton.Core.Monitoring.Overview;
using Baton.Node.Log.Channels;

namespace Baton.Node.Monitoring.Overview;

/// <summary>Adds up the sizes and recent writes of the partitions that this node leads. It reads only memory.</summary>
internal sealed class UsageMeter(ChannelTable channels)
{
    public UsageResponse Measure(UsageRequest request) =>
        new(request.Topics.ToDictionary(topic => topic.Key, topic => Measure(topic.Value, request.FirstStep)));

    private LeaderUsage Measure(string[]? names, long firstStep)
    {
        var (messages, bytes) = (new long[WriteCounts.Steps], new long[WriteCounts.Steps]);
        var (partitions, size, completeFrom) = (0, 0L, 0L);
        foreach (var name in names ?? [])
        {
            if (name is not null && channels.FindPartition(name) is { } led)
            {
                partitions++;
                size += led.Cleanup.SizeBytes;
                completeFrom = Math.Max(completeFrom, led.RecentWrites.CompleteFromStep);
                led.RecentWrites.AddTo(firstStep, messages, bytes);
            }
        }

        var isIdle = !messages.AsSpan().ContainsAnyExcept(0);
        return new LeaderUsage(partitions, size, completeFrom, isIdle ? [] : messages, isIdle ? [] : bytes);
    }
}
