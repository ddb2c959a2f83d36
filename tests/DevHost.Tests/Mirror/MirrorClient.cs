using System.Globalization;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Status;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>What an HTTP client does with a cluster's topics, through its gateway. Each request is retried while it gets 503.</summary>
internal static class MirrorClient
{
    private static long _producers;

    public static Task<ApiAnswer<MetadataCommandsResponse>> TryAsync(this LocalCluster cluster, params MetadataCommand[] commands) =>
        cluster.SendAsync<MetadataCommandsResponse>("metadata/commands", new MetadataCommandsRequest(commands));

    public static async Task RunAsync(this LocalCluster cluster, params MetadataCommand[] commands) =>
        _ = (await cluster.TryAsync(commands)).Value;

    public static AppendRequest Messages(params string[] texts) => new([.. texts.Select(t => new MessageBody(Encoding.UTF8.GetBytes(t)))]);

    public static async Task<AppendResponse> AppendAsync(this LocalCluster cluster, string channel, params string[] texts) =>
        (await cluster.SendAsync<AppendResponse>($"channels/{channel}/messages", Messages(texts))).Value;

    /// <summary>The status of one append, which is not retried. The gateway holds it for Gateway:HoldMs before it responds 503.</summary>
    public static async Task<int> AppendOnceAsync(this LocalCluster cluster)
    {
        using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1])]));
        var path = $"channels/{cluster.Channels[0]}/messages";
        return (await cluster.Client.NodeAsync<AppendResponse>(cluster.Gateway, HttpMethod.Post, path, body, false, default)).Status;
    }

    /// <summary>The committed messages from where the log begins, as "LSN:text".</summary>
    public static async Task<List<string>> ReadAsync(this LocalCluster cluster, string channel, long from = 1, string query = "")
    {
        var messages = new List<string>();
        while (true)
        {
            var page = await cluster.SendAsync<ReadResponse>($"channels/{channel}/messages?from={from}&max=1000{query}", null);
            if (page.Problem?.FirstAvailable is { } first)
            {
                (from, messages) = (first, []);
                continue;
            }

            messages.AddRange(page.Value.Messages.Where(m => m.Type is WalRecordType.Message or WalRecordType.TxnBody)
                .Select(m => string.Create(CultureInfo.InvariantCulture, $"{m.Lsn}:{Encoding.UTF8.GetString(m.Payload)}")));
            if (page.Value.NextLsn > page.Value.LastLsn || page.Value.NextLsn == from)
            {
                return messages;
            }

            from = page.Value.NextLsn;
        }
    }

    public static async Task<string> TextsAsync(this LocalCluster cluster, string channel) =>
        string.Join(' ', (await cluster.ReadAsync(channel)).Select(m => m.Split(':')[1]));

    public static async Task<IReadOnlyList<TopicView>> TopicsAsync(this LocalCluster cluster) =>
        (await cluster.SendAsync<MetadataAnswer>("metadata/topics", null)).Value.Topics!;

    public static async Task<string> ChannelAsync(this LocalCluster cluster, string topic) =>
        (await cluster.TopicsAsync()).Single(t => t.Name == topic).Partitions[0].Channel;

    public static async Task<MirrorStatus> MirrorAsync(this LocalCluster cluster) =>
        (await cluster.Client.GetAsync<MirrorStatus>("api/mirror", default)).Value;

    /// <summary>
    /// The topics whose names begin with <paramref name="prefix"/>, with their configs and messages, one line a partition.
    /// </summary>
    public static async Task<List<string>> DescribeAsync(this LocalCluster cluster, string prefix)
    {
        var lines = new List<string>();
        foreach (var topic in (await cluster.TopicsAsync()).Where(t => t.Name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            foreach (var partition in topic.Partitions)
            {
                var messages = string.Join(' ', await cluster.ReadAsync($"{topic.Name}-{partition.Partition}"));
                lines.Add($"{topic.Name}/{partition.Partition} {string.Join(',', topic.Config)}: {messages}");
            }
        }

        return lines;
    }

    /// <summary>What <c>GET /api/salvage</c> lists of the topics with <paramref name="prefix"/>, as texts in order.</summary>
    public static async Task<string> SalvageAsync(this LocalCluster cluster, string prefix)
    {
        IReadOnlyList<ChannelSalvage> listed = [];
        await UntilAsync("the salvage is counted", async () =>
        {
            var all = (await cluster.Client.SalvageAsync(default)).Channels;
            listed = [.. all.Where(c => c.Channel.StartsWith(prefix, StringComparison.Ordinal))];
            return listed.All(c => c.Salvage is not null);
        });
        var texts = new List<string>();
        foreach (var (channel, range) in listed.SelectMany(c => c.Salvage!.Ranges.Select(r => (c.Channel, r))))
        {
            var read = (await cluster.ReadAsync(channel, range.FirstLsn, "&salvage=true")).Select(m => m.Split(':'));
            texts.AddRange(read.Where(m => long.Parse(m[0], CultureInfo.InvariantCulture) <= range.LastLsn).Select(m => m[1]));
        }

        return string.Join(' ', texts.Order(StringComparer.Ordinal));
    }

    /// <summary>A GET where there is no <paramref name="body"/>, else a stamped POST.</summary>
    public static async Task<ApiAnswer<T>> SendAsync<T>(this LocalCluster cluster, string path, object? body)
        where T : class
    {
        var stamp = body is null ? null : $"test-{Interlocked.Increment(ref _producers)};1";
        ApiAnswer<T>? response = null;
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} serves {path}",
            async () =>
            {
                var (method, content) = body is null ? (HttpMethod.Get, null) : (HttpMethod.Post, ClusterClient.Json(body));
                response = await cluster.Client.StampedAsync<T>(cluster.Gateway, method, path, content, stamp, default);
                return response.Status == 503 ? response.Text : null;
            },
            TwoClusters.Patience,
            default);
        return response!;
    }

    public static Task UntilAsync(string what, Func<Task<bool>> holds) =>
        ClusterClient.UntilAsync(what, holds, TwoClusters.Patience, default);
}
