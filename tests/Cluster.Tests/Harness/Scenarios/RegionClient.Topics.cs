using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>A message of a channel.</summary>
internal readonly record struct Entry(long Lsn, string Text)
{
    public static IEnumerable<Entry> Of(ReadResponse page) => page.Messages
        .Where(m => m.Type is WalRecordType.Message or WalRecordType.TxnBody)
        .Select(m => new Entry(m.Lsn, Encoding.UTF8.GetString(m.Payload)));

    public override string ToString() => $"{Lsn}:{Text}";
}

/// <content>What an HTTP client does with topics and channels, through the gateways. It repeats a request that gets 503.</content>
internal sealed partial class RegionClient
{
    public static AppendRequest Messages(params IEnumerable<string> texts) =>
        new([.. texts.Select(text => new MessageBody(Encoding.UTF8.GetBytes(text)))]);

    /// <summary>A GET if there is no <paramref name="body"/>, else a POST with a producer id and sequence.</summary>
    public async Task<Response<T>> SendAsync<T>(string path, object? body = null)
    {
        var producer = body is null ? null : $"test-{cluster.Streams.Of("producer ids").Next()};1";
        Response<T>? response = null;
        await cluster.EventuallyAsync($"{Id} serves {path}", async () =>
        {
            response = await CallAsync<T>(region.Address, path, body, producer);
            return response.Status != 503 ? true : throw new HttpRequestException(response.Text);
        });
        return response!;
    }

    public Task<Response<MetadataCommandsResponse>> TryAsync(params MetadataCommand[] commands) =>
        SendAsync<MetadataCommandsResponse>("metadata/commands", new MetadataCommandsRequest(commands));

    public async Task<MetadataCommandsResponse> RunAsync(params MetadataCommand[] commands) => (await TryAsync(commands)).Value;

    public async Task<AppendResponse> AppendAsync(string channel, params IEnumerable<string> texts) =>
        (await SendAsync<AppendResponse>($"channels/{channel}/messages", Messages(texts))).Value;

    /// <summary>One append, which is not repeated.</summary>
    public Task<Response<AppendResponse>> AppendOnceAsync(string channel, string text = "once", string? host = null) =>
        CallAsync<AppendResponse>(host ?? region.Address, $"channels/{channel}/messages", Messages(text));

    /// <summary>Begins a transaction with one message, and returns its id.</summary>
    public async Task<long> BeginAsync(string channel, string text)
    {
        var path = $"channels/{channel}/transactions";
        var id = (await SendAsync<BeginTransactionResponse>(path, new BeginTransactionRequest(600_000))).Value.TxnId;
        _ = (await SendAsync<AppendResponse>($"{path}/{id}/messages", Messages(text))).Value;
        return id;
    }

    /// <summary>Returns the status.</summary>
    public async Task<int> CommitAsync(string channel, long txnId) =>
        (await SendAsync<AppendResponse>($"channels/{channel}/transactions/{txnId}/commit", new { })).Status;

    /// <summary>The committed messages from <paramref name="from"/>, or from where the log begins.</summary>
    public async Task<List<Entry>> ReadAsync(string channel, long from = 1, string query = "")
    {
        var entries = new List<Entry>();
        while (true)
        {
            var response = await SendAsync<ReadResponse>($"channels/{channel}/messages?from={from}&max=1000{query}");
            if (response.Problem?.FirstAvailable is { } first)
            {
                (from, entries) = (first, []);
                continue;
            }

            var page = response.Value;
            entries.AddRange(Entry.Of(page));
            if (page.NextLsn > page.LastLsn || page.NextLsn == from)
            {
                return entries;
            }

            from = page.NextLsn;
        }
    }

    public async Task<string> TextsAsync(string channel) => string.Join(' ', (await ReadAsync(channel)).Select(entry => entry.Text));

    public async Task<IReadOnlyList<TopicView>> TopicsAsync() => (await SendAsync<MetadataAnswer>("metadata/topics")).Value.Topics!;

    /// <summary>The channel of a topic's first partition.</summary>
    public async Task<string> ChannelOfAsync(string topic) => (await TopicsAsync()).Single(t => t.Name == topic).Partitions[0].Channel;

    /// <summary>All topics with their configs and messages, one line for each partition.</summary>
    public async Task<List<string>> DescribeAsync()
    {
        var lines = new List<string>();
        foreach (var topic in await TopicsAsync())
        {
            foreach (var partition in topic.Partitions)
            {
                var messages = string.Join(' ', await ReadAsync($"{topic.Name}-{partition.Partition}"));
                lines.Add($"{topic.Name}/{partition.Partition} {string.Join(',', topic.Config)}: {messages}");
            }
        }

        return lines;
    }

    /// <summary>The texts that <c>GET /api/salvage</c> lists for channels that begin with <paramref name="prefix"/>, sorted.</summary>
    public async Task<string> SalvageAsync(string prefix)
    {
        List<ChannelSalvage> listed = [];
        await cluster.EventuallyAsync("the salvage is counted", async () =>
        {
            var all = (await GetAsync<SalvageView>("api/salvage")).Channels;
            listed = [.. all.Where(c => c.Channel.StartsWith(prefix, StringComparison.Ordinal))];
            return listed.TrueForAll(c => c.Salvage is not null);
        });
        var texts = new List<string>();
        foreach (var (channel, range) in listed.SelectMany(c => c.Salvage!.Ranges.Select(r => (c.Channel, r))))
        {
            var read = await ReadAsync(channel, range.FirstLsn, "&salvage=true");
            texts.AddRange(read.Where(entry => entry.Lsn <= range.LastLsn).Select(entry => entry.Text));
        }

        return string.Join(' ', texts.Order(StringComparer.Ordinal));
    }
}
