using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>
/// HTTP clients of each channel, through the gateways: a writer with a producer id, one without, one of transactions, and a reader. None
/// repeats a request, and any error fails the test.
/// </summary>
internal sealed class HttpLoad
{
    private const long KeepaliveMs = 3_600_000;
    private const int LongestPauseMs = 1_000;

    private readonly RegionClient _region;
    private readonly List<Client> _writers = [];
    private readonly List<Client> _readers = [];
    private readonly List<Task> _running = [];
    private bool _isFinishing;

    private HttpLoad(RegionClient region) => _region = region;

    /// <summary>Completes when every writer has had a message acknowledged.</summary>
    public static async Task<HttpLoad> StartAsync(RegionClient region, IEnumerable<string> channels)
    {
        var load = new HttpLoad(region);
        foreach (var channel in channels)
        {
            load.Start(load._writers, channel, (client, number) => load.AppendAsync(client, number, new ProducerStamp(client.Id, number)));
            load.Start(load._writers, channel, (client, number) => load.AppendAsync(client, number, producer: null));
            load.Start(load._writers, channel, load.TransactAsync);
            load.Start(load._readers, channel, (client, _) => load.ReadAsync(client));
        }

        await load.MoreAsync();
        return load;
    }

    /// <summary>Waits until every writer has had a message acknowledged that it sent after now.</summary>
    public Task MoreAsync()
    {
        var now = _region.Cluster.Now;
        return _region.Cluster.UntilAsync("every writer goes on", () => _writers.TrueForAll(writer => writer.AcknowledgedSince > now));
    }

    /// <summary>Lets the clients end their requests.</summary>
    public Task StopAsync()
    {
        _isFinishing = true;
        return Task.WhenAll(_running);
    }

    /// <summary>Each log has exactly what was acknowledged, at its LSN and in its writer's order. Readers saw its beginning.</summary>
    public async Task AssertExactAsync()
    {
        await StopAsync();
        foreach (var reader in _readers)
        {
            var log = await _region.ReadAsync(reader.Channel);
            Assert.Equal(log.Take(reader.Entries.Count), reader.Entries);
            foreach (var writer in _writers.Where(w => w.Channel == reader.Channel))
            {
                Assert.Equal(writer.Entries, log.Where(entry => entry.Text.StartsWith($"{writer.Id}:", StringComparison.Ordinal)));
            }
        }
    }

    private void Start(List<Client> clients, string channel, Func<Client, int, Task> step)
    {
        var cluster = _region.Cluster;
        var random = cluster.Streams.Next($"load on {channel}");
        var client = new Client($"client-{random.Next()}", channel);
        clients.Add(client);
        _running.Add(RunAsync());
        cluster.Clock.Watch(_running[^1]);

        async Task RunAsync()
        {
            for (var number = 1; !_isFinishing; number++)
            {
                var (began, before) = (cluster.Now, client.Entries.Count);
                await step(client, number);
                if (client.Entries.Count > before)
                {
                    client.AcknowledgedSince = began;
                }

                await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(random.Next(LongestPauseMs)));
            }
        }
    }

    private async Task AppendAsync(Client client, int number, ProducerStamp? producer)
    {
        var text = $"{client.Id}:{number}";
        var written = await CallAsync<AppendResponse>(client, "messages", RegionClient.Messages(text) with { Producer = producer });
        client.Entries.Add(new Entry(written.FirstLsn, text));
    }

    // Every fourth is rolled back.
    private async Task TransactAsync(Client client, int number)
    {
        var id = (await CallAsync<BeginTransactionResponse>(client, "transactions", new BeginTransactionRequest(KeepaliveMs))).TxnId;
        var (entries, commits) = (new List<Entry>(), number % 4 != 0);
        foreach (var text in (string[])[$"{client.Id}:{number}a", $"{client.Id}:{number}b"])
        {
            var written = await CallAsync<AppendResponse>(client, $"transactions/{id}/messages", RegionClient.Messages(text));
            entries.Add(new Entry(written.FirstLsn, text));
        }

        await CallAsync<object>(client, $"transactions/{id}/{(commits ? "commit" : "rollback")}", new { });
        if (commits)
        {
            client.Entries.AddRange(entries);
        }
    }

    private async Task ReadAsync(Client client)
    {
        var page = await CallAsync<ReadResponse>(client, $"messages?from={client.NextLsn}&max=1000&waitMs=500");
        client.Entries.AddRange(Entry.Of(page));
        client.NextLsn = page.NextLsn;
    }

    private async Task<T> CallAsync<T>(Client client, string path, object? body = null) =>
        (await _region.CallAsync<T>(_region.Region.Address, $"channels/{client.Channel}/{path}", body)).Value;

    private sealed class Client(string id, string channel)
    {
        public string Id => id;

        public string Channel => channel;

        /// <summary>What it has had acknowledged, or has read.</summary>
        public List<Entry> Entries { get; } = [];

        /// <summary>When it sent the last of <see cref="Entries"/>.</summary>
        public TimeSpan AcknowledgedSince { get; set; }

        public long NextLsn { get; set; } = 1;
    }
}
