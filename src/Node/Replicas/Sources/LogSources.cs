using Baton.Core.Api;
using Baton.Node.Replicas.Feed;
using Baton.Node.Replicas.Links;
using Baton.Storage.Wal;

namespace Baton.Node.Replicas.Sources;

/// <summary>Decides where a replica reads: at its leader, or in storage if the leader cannot serve it.</summary>
internal sealed class LogSources(WalStore store, FeedClient client, FollowSettings settings, TimeProvider time, ILogger log) : IDisposable
{
    private const int MaxStorageReads = 4;

    private readonly LeaderLinks _links = new(client, settings, time, log);
    private readonly SemaphoreSlim _storageReads = new(MaxStorageReads);
    private readonly FeedBudget _held = new((long)settings.HeldBytes * FollowSettings.SharedBuffers);

    /// <summary>Waits for a source. The caller cancels the wait when its assignment changes.</summary>
    /// <param name="assignment">An assignment that names a leader.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<ILogSource> ChooseAsync(Assignment assignment, CancellationToken ct)
    {
        var (began, isJournalled) = (time.GetTimestamp(), false);
        while (true)
        {
            var attempt = await _links.ConnectAsync(assignment.LeaderEndpoint!).WaitAsync(ct);
            if (attempt.Link is { } link)
            {
                return new LeaderSource(assignment, link, NewBuffer);
            }

            if (attempt.IsUnsupported)
            {
                return new StorageSource(assignment, store, _storageReads, token => client.SubscribeAsync(assignment, NewBuffer(), token));
            }

            // A dead leader is replaced sooner than this. One that is still assigned is cut off from this node only.
            if (!isJournalled && time.GetElapsedTime(began).TotalMilliseconds >= settings.SilenceMs)
            {
                // Each read of a journalled log's end would scan the leader's whole journal, so such a replica waits for its leader.
                isJournalled = await IsJournalledAsync(assignment.Channel, ct);
                if (!isJournalled)
                {
                    return new StorageSource(
                        assignment, store, _storageReads, _ => throw new FeedException("the leader cannot be reached"));
                }
            }
        }
    }

    public void Dispose()
    {
        _links.Dispose();
        _storageReads.Dispose();
    }

    private async Task<bool> IsJournalledAsync(string channel, CancellationToken ct)
    {
        await _storageReads.WaitAsync(ct);
        try
        {
            return await store.ReadManifestAsync(channel, ct) is { IsJournalled: true };
        }
        finally
        {
            _storageReads.Release();
        }
    }

    private FeedBuffer NewBuffer() => new(durableLsn: 0, settings.HeldBytes, _held);
}
