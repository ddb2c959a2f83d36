using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Ids;
using Baton.Edge.Answers;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Compat;

/// <summary>
/// The fetch session of a node before 0.5.0, on <c>POST /channels/fetch</c>. A poll finds changes by comparing ends. That may be after a
/// producer has heard of them, so every fetch reads all its partitions once.
/// </summary>
internal sealed class HttpFetchSession(LinkPeer node, NodeConnections nodes, TimeProvider time, IdSource ids)
{
    /// <summary>A channel that is read during a poll joins the next.</summary>
    private const int PollMs = 50;

    private const int JsonBytesPerChannel = 512;

    private readonly ChangeLog _changes = new(time, ids);
    private readonly ConcurrentDictionary<FetchedChannel, long> _watchedTerms = new();

    public async Task<ReadOnlyMemory<byte>> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        var (since, fetch, roomBytes) = FetchMessages.ReadRequest(request[0]);
        if (fetch.Channels!.Count == 0)
        {
            await PollAsync(Math.Min(fetch.WaitMs, PollMs), ct);
        }

        var response = await _changes.ReadAsync(since, waitMs: 0, ct);
        if (fetch.Channels.Count > 0)
        {
            var (reads, neededBytes) = await PostAsync(fetch with { MaxBytes = Math.Min(fetch.MaxBytes, roomBytes) }, roomBytes, ct);
            response = response with { Reads = reads, NeededBytes = neededBytes };
            foreach (var (wanted, read) in fetch.Channels.Zip(reads).Where(pair => pair.Second.Found is { Error: null, HasMore: false }))
            {
                _watchedTerms[EndsOf(read)] = wanted.Term;
            }
        }

        // Without waiting fetches, no poll removes old ends.
        if (_watchedTerms.Count > ChangeLog.Capacity)
        {
            _watchedTerms.Clear();
            _changes.Add(channel: null);
        }

        return LinkMessages.Join(FetchMessages.Write(response));
    }

    private static FetchedChannel EndsOf(ChannelRead read) => read.Found with { Bytes = 0, HasMore = false };

    // The route needs a channel, and a poll must show that the node responds. One that it does not lead returns at once.
    private Task PollAsync(int waitMs, CancellationToken ct) => _watchedTerms.IsEmpty
        ? Task.WhenAll(PostAsync(new FetchRequest([new("", 1)]), 0, ct), Task.Delay(TimeSpan.FromMilliseconds(waitMs), time, ct))
        : Task.WhenAll(_watchedTerms.ToArray().Chunk(FetchRequest.MaxChannels).Select(async watched =>
        {
            var channels = Array.ConvertAll(watched, w => new ChannelToFetch(w.Key.Channel, w.Key.EndLsn, w.Value));
            var (reads, _) = await PostAsync(new FetchRequest(channels, waitMs, MaxBytes: 1, Isolation: Isolation.All), int.MaxValue, ct);
            foreach (var (ends, _) in watched.Where((w, i) => w.Key != EndsOf(reads[i])))
            {
                _watchedTerms.TryRemove(ends, out _);
                _changes.Add(ends.Channel);
            }
        }));

    private async Task<(ChannelRead[] Reads, int NeededBytes)> PostAsync(FetchRequest fetch, long roomBytes, CancellationToken ct)
    {
        var peer = nodes.Http(node);
        using var request = peer.CreateRequest(HttpMethod.Post, "channels/fetch");
        request.Content =
            new RepeatableBody(JsonSerializer.SerializeToUtf8Bytes(fetch, BatonJson.Options), "application/json").ForAttempt();
        using var response = await peer.SendAsync(request, ct);
        if (!response.IsSuccessStatusCode)
        {
            var problem = await response.Content.ReadFromJsonAsync<Problem>(BatonJson.Options, ct);
            throw Problems.ErrorOf((int)response.StatusCode, problem).ToException();
        }

        if (response.Content.Headers.ContentLength is { } length && length > roomBytes + (fetch.Channels!.Count * JsonBytesPerChannel))
        {
            return ([], (int)length);
        }

        ReadOnlyMemory<byte> body = await response.Content.ReadAsByteArrayAsync(ct);
        var at = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(body.Span);
        var head = JsonSerializer.Deserialize<FetchHead>(body.Span[sizeof(int)..at], BatonJson.Options)!;
        return ([.. head.Channels.Select(found => new ChannelRead(found, [body[at..(at += found.Bytes)]], IsWatched: false))], 0);
    }
}
