using Baton.Core.Coordination.Transactions;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Applications;

/// <summary>
/// An exactly-once application: one transaction has its output, its changelogs and its position. An abort rewinds it. It may delete the
/// input that it has committed, as Kafka Streams does in a repartition topic.
/// </summary>
internal sealed class Stage(World world, Flow input, Flow output, bool deletesInput)
{
    private const int TimeoutTicks = 200;

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>Runs one process until it is fenced or crashes. Under another transactional id, only the group fences it.</summary>
    public async Task RunAsync(Connection connection)
    {
        var consumer = new Consumer(world, connection, input, output.Name);
        var producer = new Producer(world, connection, $"{output.Name}-{Scheduler.Pick([1, 1, 2])}", TimeoutTicks);
        var isReady = await producer.InitAsync();
        while (isReady && connection.IsRunning)
        {
            if (await consumer.PollAsync() is not [_, ..] items)
            {
                continue;
            }

            if (!await TransactAsync(producer, consumer, items))
            {
                consumer.Seek(null);

                // Some clients try to get their epoch back after a timeout.
                var isFatal = producer.Error == TransactionError.InvalidProducerIdMapping
                    || (producer.Error == TransactionError.ProducerFenced && Scheduler.Chance(50));
                isReady = !isFatal && (producer.Error == TransactionError.None || await producer.InitAsync());
            }
            else if (deletesInput && connection.Region == world.Primary && connection.Region.Partitions[input.Partition] is var partition)
            {
                partition.StartLsn = Math.Max(partition.StartLsn, consumer.Position!.Value);
            }
        }
    }

    private async Task<bool> TransactAsync(Producer producer, Consumer consumer, List<string> items)
    {
        var transaction = producer.Begin();
        var isSent = await producer.SendAsync(transaction, output, items, giveUpPercent: 30);
        for (var left = Scheduler.Random.Next(3); left > 0 && isSent; left--)
        {
            var changelog = new Flow("changelog", Scheduler.Random.Next(World.PartitionCount));
            isSent = await producer.SendAsync(transaction, changelog, items, giveUpPercent: 30);
        }

        if (isSent && await producer.SendOffsetAsync(transaction, consumer) && Scheduler.Chance(85))
        {
            await world.Actor.Sleep(0, Scheduler.Chance(30) ? 60 : 0);
            var isCommitted = await producer.EndAsync(transaction, commit: true);
            if (producer.Error != TransactionError.UnknownProducerId)
            {
                return isCommitted;
            }
        }

        await (transaction.TxnId == 0 ? Task.CompletedTask : producer.EndAsync(transaction, commit: false));
        return false;
    }
}
