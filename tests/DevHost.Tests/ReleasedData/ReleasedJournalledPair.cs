using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.JournalledPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of a4d97aa0: cluster a in the middle of an application's restore, and its secondary b.</summary>
public sealed class ReleasedJournalledPair() : ReleasedPair("a4d97aa0", FirstPort + 4)
{
    /// <summary>The operation that was replacing the topics of <see cref="Outputs"/>.</summary>
    public string RunningRestore => Fact<string>(RunningFact);

    /// <summary>What a consumer read at the time to which that restore returns.</summary>
    public IReadOnlyList<KafkaRecord> RecordedEarlier(TopicPartition partition) => Fact<List<KafkaRecord>>(EarlierRecordsFact(partition));

    protected override async Task<LocalCluster[]> StartAsync(LocalMachine machine)
    {
        var clusters = await StartPairAsync(machine);
        await Mirroring.ConnectedAsync(clusters[0], default);
        return clusters;
    }
}
