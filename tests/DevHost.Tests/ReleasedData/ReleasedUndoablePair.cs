using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of 06424340: cluster a with finished restores and a running one, and its secondary b.</summary>
public sealed class ReleasedUndoablePair() : ReleasedPair("06424340", RestoringPair.FirstPort + 4)
{
    /// <summary>The restore of the application.</summary>
    public string DoneRestore => Fact<string>(UndoablePair.DoneFact);

    /// <summary>The undo of the restore of <see cref="UndoablePair.Customers"/>.</summary>
    public string DoneUndo => Fact<string>(UndoablePair.UndoFact);

    /// <summary>The restore of <see cref="UndoablePair.Events"/>.</summary>
    public string RunningRestore => Fact<string>(UndoablePair.RunningFact);

    /// <summary>What a consumer read at the time to which the restores return.</summary>
    public IReadOnlyList<KafkaRecord> RecordedEarlier(TopicPartition partition) =>
        Fact<List<KafkaRecord>>(JournalledPair.EarlierRecordsFact(partition));

    /// <summary>What a consumer read just before <see cref="DoneRestore"/>.</summary>
    public IReadOnlyList<KafkaRecord> RecordedReplaced(TopicPartition partition) =>
        Fact<List<KafkaRecord>>(UndoablePair.ReplacedRecordsFact(partition));

    protected override async Task<LocalCluster[]> StartAsync(LocalMachine machine)
    {
        var clusters = await RestoringPair.StartPairAsync(machine);
        await Mirroring.ConnectedAsync(clusters[0], default);
        return clusters;
    }
}
