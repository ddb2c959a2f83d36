using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Tests.Log.Producers;

public sealed class KafkaAppendsTests
{
    private const int Large = 40 * 1024;

    private static readonly Moment Now = new(DateTimeOffset.UnixEpoch.AddDays(1), TimeSpan.Zero);

    [Theory]
    [InlineData(1, 0, Large, true)]
    [InlineData(1, 1, Large, false)]
    [InlineData(1, 0, Large - 1, false)]
    [InlineData(KafkaStamp.FirstGatewayId, 0, Large, false)]
    public void A_clients_fifth_batch_in_flight_with_enough_bytes_fills_its_window(long producer, long durableLsn, int bytes, bool fills)
    {
        var partition = new ChannelMachine("a", "t-0");
        for (var sequence = 0; sequence < 4; sequence++)
        {
            var prepared = partition.PrepareAppend(new AppendRequest([]) { Kafka = Batch(producer, sequence) }, Now);
            partition.Apply(sequence + 1, Assert.Single(prepared.Records));
        }

        Assert.Equal(fills, partition.FillsWindow(Batch(producer, sequence: 4), queuedBytes: bytes - 1, durableLsn));
    }

    [Fact]
    public void The_append_time_is_that_of_the_batchs_last_record() =>
        Assert.Equal(7, KafkaAppends.AppendTimeMs(new WriteAnswer(FirstLsn: 1, LastLsn: 5_000, TimeTick: 7 * TimeTicks.PerMillisecond)));

    private static KafkaBatch Batch(long producer, int sequence) => new(new byte[1], Count: 1, new KafkaStamp(producer, 0, sequence));
}
