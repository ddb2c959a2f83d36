using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>The leader's end of a <see cref="FeedClient"/>. A link has one for the replicas, and one for the metadata.</summary>
internal sealed class FeedHandler(ILeaderLogs logs, IOptions<FollowSettings> settings, TimeProvider time) : ILinkHandler, IDisposable
{
    private FeedSession? _session;
    private long _sessionId;

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        using var reader = new FeedReader(request);
        await using var writer = new FeedWriter();
        var (call, sessionId) = ((FeedCall)reader.Number(), reader.Number());
        try
        {
            switch (call)
            {
                case FeedCall.Open:
                    _session?.Dispose();
                    _session = new FeedSession(logs, reader.ReadString(), settings.Value, time);
                    writer.Numbers(++_sessionId);
                    break;
                case var _ when _session is null || sessionId != _sessionId:
                    throw FeedSession.Closed();
                case FeedCall.Subscribe:
                    var (channel, mode) = (reader.ReadString(), reader.ReadBoolean() ? ReplicaMode.Async : ReplicaMode.Sync);
                    await _session.SubscribeAsync(new FeedRequest(reader.Number(), channel, reader.Number(), mode, reader.Number()), ct);
                    break;
                case FeedCall.Poll:
                    var maxBytes = reader.Number();
                    _session.Report(reader.Rest(() => (reader.Number(), reader.Number())));
                    (await _session.PollAsync(maxBytes, ct)).ForEach(entry => Write(writer, entry));
                    break;
                default:
                    var query = new LogQuery(call, reader.ReadString(), reader.Number(), reader.Number(), reader.Number());
                    var result = await logs.QueryAsync(query, ct);
                    writer.Numbers(result.FirstLsn, result.LastLsn, result.Position.Lsn, result.Position.Term, result.Position.Crc);
                    result.Batches.ForEach(writer.Batch);
                    break;
            }
        }
        catch (WalTrimmedException e)
        {
            throw new ApiException(ApiErrorCode.RangeNotSatisfiable, e.Message) { FirstAvailable = e.FirstLsn };
        }

        return writer.Pieces();
    }

    public void Dispose() => _session?.Dispose();

    private static void Write(FeedWriter writer, FeedEntry entry)
    {
        writer.Numbers(entry.Id, (long)entry.Event, entry.Lsn);
        if (entry.Batch is { } batch)
        {
            writer.Batch(batch);
        }
    }
}
