using Baton.Core.Pairs.Mirroring;
using Baton.Node.Cluster;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// The secondary's acknowledgements of one stream. Each has the positions that have changed, and none waits for the response to another.
/// If one is lost, the next that has all positions makes up for it.
/// </summary>
/// <param name="request">What has opened the stream.</param>
/// <param name="partitions">Those of the request, in its order.</param>
/// <param name="role">Tells of durable writes, and of a new cut.</param>
internal sealed class StreamAcks(MirrorFetchRequest request, IReadOnlyList<CopiedPartition> partitions, MirrorRole role)
{
    /// <summary>One for each of a paced journal's writes during a round trip of half a second.</summary>
    private const int MaxInFlight = 16;

    private readonly PartitionPosition[] _reported = [.. request.Topics.SelectMany(topic => topic.Partitions)];
    private readonly bool[] _isDropped = new bool[partitions.Count];
    private readonly Signal _moved = new();
    private int _owesAll;

    /// <summary>Has it check for changes.</summary>
    public void Wake() => _moved.Pulse();

    /// <summary>The next acknowledgement has all positions, so that the primary hears of idle partitions too.</summary>
    public void ReportAll()
    {
        Volatile.Write(ref _owesAll, 1);
        Wake();
    }

    /// <summary>The partition takes no further part in this stream.</summary>
    public void Drop(int index) => Volatile.Write(ref _isDropped[index], true);

    public bool IsDropped(int index) => Volatile.Read(ref _isDropped[index]);

    /// <summary>Runs until <paramref name="ended"/> completes.</summary>
    /// <param name="streamId">The stream.</param>
    /// <param name="sendAsync">Sends one acknowledgement.</param>
    /// <param name="isOutdated">Whether the request would now be another.</param>
    /// <param name="ended">The stream's response.</param>
    /// <exception cref="PeerException">An acknowledgement has failed.</exception>
    public async Task RunAsync(long streamId, Func<MirrorFetchRequest, Task> sendAsync, Func<bool> isOutdated, Task ended)
    {
        var (inFlight, sequence, isEnding) = (new List<Task>(), 0L, false);
        while (!ended.IsCompleted)
        {
            Task[] signals = [role.News.Moved, role.MetadataMoved, _moved.Moved, ended];
            foreach (var done in inFlight.FindAll(ack => ack.IsCompleted))
            {
                await done;
                inFlight.Remove(done);
            }

            if (!isEnding && inFlight.Count < MaxInFlight)
            {
                // A partition that is no longer assigned may have been replaced, and must not speak for its successor.
                isEnding = isOutdated();
                var topics = isEnding ? [] : await TakeChangesAsync();
                if (isEnding || topics.Count > 0)
                {
                    inFlight.Add(sendAsync(request with { Topics = topics, Ack = new StreamAck(streamId, ++sequence, isEnding) }));
                }
            }

            await Task.WhenAny([.. signals, .. inFlight]);
        }
    }

    private async Task<List<TopicPositions>> TakeChangesAsync()
    {
        var owesAll = Interlocked.Exchange(ref _owesAll, 0) == 1;
        var changed = Enumerable.Range(0, partitions.Count).Where(index => (owesAll || HasChanged(index)) && !IsDropped(index));
        var (indexes, topics) = await Positions.OfAsync(changed, index => partitions[index].Describe(request.ClusterId));
        foreach (var (index, position) in indexes.Zip(topics.SelectMany(topic => topic.Partitions)))
        {
            _reported[index] = position;
        }

        return indexes.Count > 0 ? topics : [];
    }

    private bool HasChanged(int index)
    {
        var (led, reported) = (partitions[index].Led, _reported[index]);
        return led.Log.LastDurableLsn != reported.DurableLsn || led.Log.Storage.WantedFromLsn != reported.StartLsn
            || (reported.Cut is not null && led.Mirror.Cut.Bounds() != reported.Cut);
    }
}
