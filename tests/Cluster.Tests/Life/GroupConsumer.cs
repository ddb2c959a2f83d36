using Baton.Cluster.Tests.Harness.Clients;

namespace Baton.Cluster.Tests.Life;

/// <summary>A member that reads <see cref="Topics.Orders"/>, and commits its positions on a timer, as most consumers do.</summary>
internal sealed class GroupConsumer(KafkaClient client, Ledger ledger, Commits commits, Pace pace, Action<List<Polled>> onCommit)
{
    private readonly GroupMember _member = new(client, client.Name, Topics.Orders);

    public async Task RunAsync()
    {
        while (client.Process.IsAlive)
        {
            try
            {
                await ConsumeAsync(await _member.JoinAsync());
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures: 2);
            }
        }
    }

    private async Task ConsumeAsync(Partition[] partitions)
    {
        var (consumer, offsets) = (new Consumer(client), await commits.FetchAsync(client, client.Name));
        Array.ForEach(partitions, partition => consumer.Positions[partition] = Math.Max(0, offsets[partition.Index]));
        while (client.Process.IsAlive)
        {
            await pace.WaitAsync(client);
            await _member.HeartbeatAsync();
            if (partitions.Length > 0)
            {
                var polled = await client.RetryAsync(() => consumer.PollAsync(partitions, TimeSpan.Zero));
                polled.ForEach(ledger.Read);

                // The next commit would hide the loss of the last.
                await commits.FetchAsync(client, client.Name);
                await commits.CommitAsync(client, _member.Metadata, [.. consumer.Positions.Select(p => (p.Key.Index, p.Value))]);
                onCommit(polled);
            }
        }
    }
}
