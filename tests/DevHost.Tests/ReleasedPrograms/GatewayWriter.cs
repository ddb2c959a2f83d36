using System.Globalization;
using System.Text;
using Baton.Core.Api;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>Writes one message after the other through a gateway, each sent once: whatever is no success ends it.</summary>
public sealed class GatewayWriter(ClusterClient client, Uri gateway, string channel)
{
    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly ClientPace _pace = new(seed: 0, longestPauseMs: 250);
    private readonly List<long> _lsns = [];
    private long _highestTerm;
    private int _acknowledged;
    private Exception? _failure;

    /// <summary>The highest term that a write was acknowledged at.</summary>
    public long Term => Interlocked.Read(ref _highestTerm);

    /// <summary>Writes until told to stop, and lets the last message come to its end.</summary>
    public async Task WriteAsync(CancellationToken stop)
    {
        try
        {
            while (!stop.IsCancellationRequested)
            {
                var body = ClusterClient.Json(new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(Text(_lsns.Count)))]));
                var answer = await client.StampedAsync<AppendResponse>(
                    gateway, HttpMethod.Post, $"channels/{channel}/messages", body, stamp: null, CancellationToken.None);
                _lsns.Add(answer.Value.FirstLsn);
                Interlocked.Exchange(ref _highestTerm, answer.Value.Term);
                Interlocked.Increment(ref _acknowledged);
                await _pace.PauseAsync(stop);
            }
        }
        catch (Exception e)
        {
            Volatile.Write(ref _failure, e);
            throw;
        }
    }

    /// <summary>Waits until more is acknowledged.</summary>
    public Task MoreAsync()
    {
        var before = Volatile.Read(ref _acknowledged);
        return UntilAsync("more is acknowledged", () => Volatile.Read(ref _acknowledged) >= before + 3);
    }

    /// <summary>Waits until a later leader than that of <paramref name="term"/> acknowledges.</summary>
    public Task AboveAsync(long term) => UntilAsync($"a leader above term {term} acknowledges", () => Term > term);

    /// <summary>All that was acknowledged is where it was acknowledged, and nothing of this writer is there beside it.</summary>
    public async Task AssertInLogAsync()
    {
        var log = await client.ReadAllAsync(channel, Isolation.All, CancellationToken.None);
        var texts = log.Select(m => (m.Lsn, Text: Encoding.UTF8.GetString(m.Payload)));
        Assert.Equal(_lsns.Select((lsn, i) => (lsn, Text(i))), texts.Where(m => m.Text.StartsWith(_id, StringComparison.Ordinal)));
    }

    private Task UntilAsync(string what, Func<bool> holds) => ClusterClient.UntilAsync(
        what,
        () => Volatile.Read(ref _failure) is { } failure
            ? throw new InvalidOperationException($"A write failed: {failure.Message}", failure)
            : Task.FromResult(holds()),
        OneCluster.Patience,
        CancellationToken.None);

    private string Text(int number) => string.Create(CultureInfo.InvariantCulture, $"{_id}:{number}");
}
