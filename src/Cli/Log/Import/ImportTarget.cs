using System.Globalization;
using Baton.Cli.Access;
using Baton.Cli.Coordination.Groups;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Log.Import;

/// <summary>The calls that an import makes to Baton, with retries. They may run in parallel.</summary>
internal sealed class ImportTarget(ClusterApi cluster, CallRetries retries)
{
    private const int MessagesPerRead = 1_000;

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(500);

    private TimeSpan _nextProgress;

    /// <summary>Fails at once if the gateway is unreachable or rejects the secret.</summary>
    public static async Task<ImportTarget> ConnectAsync(ClusterApi cluster, CallRetries retries, CancellationToken ct)
    {
        await cluster.GatewayAsync(MetadataRoutes.ListNodes.With(InQuery.Max, 1), ct);
        return new ImportTarget(cluster, retries);
    }

    /// <summary>Refuses a secondary.</summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        TopologyView topology;
        try
        {
            topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, ct);
        }
        catch (CannotLookException e)
        {
            // The copy needs no control plane, so it resumes during an outage of it.
            await ExitCode.SayAsync($"The cluster's role was not checked. {e.Message}");
            return;
        }

        if (topology.Role == ClusterRole.Secondary)
        {
            throw new RefusedException($"{topology.ClusterId} is a secondary. Import into its primary, which it mirrors.");
        }
    }

    public Task<TopicListing> TopicsAsync(CancellationToken ct) => retries.RunAsync(end => TopicListing.ReadAsync(cluster, end), ct);

    public Task<GroupView?> GroupAsync(string name, CancellationToken ct) =>
        retries.RunAsync(end => GroupListing.FindAsync(cluster, name, end), ct);

    public Task<UsersView> UsersAsync(CancellationToken ct) =>
        retries.RunAsync(end => MetadataClient.AskAsync(cluster, MetadataRoutes.ReadUsers, end), ct);

    public Task<IReadOnlyList<Quota>> QuotasAsync(CancellationToken ct) =>
        retries.RunAsync(end => QuotaCommands.ReadAsync(cluster, end), ct);

    public Task SetQuotasAsync(IReadOnlyList<Quota> quotas, CancellationToken ct) =>
        retries.RunAsync(end => QuotaCommands.WriteAsync(cluster, quotas, end), ct);

    /// <summary>Writes commands, all or none. A refusal may mean that an earlier attempt has succeeded.</summary>
    public Task ChangeAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct) =>
        retries.RunAsync(end => MetadataClient.WriteAsync(cluster, commands, end), ct);

    /// <summary>Makes topics writable. The cluster does that only when every secondary has them whole, and knows that.</summary>
    /// <param name="topics">The topics.</param>
    /// <param name="unclean">The Kafka names of those that may lack a transaction of the source.</param>
    /// <param name="checkAsync">May refuse before each attempt, until the first topic is writable.</param>
    /// <param name="ct">Gives up.</param>
    /// <exception cref="RefusedException">A secondary is still behind after <see cref="ImportSession.Timeout"/>.</exception>
    public async Task FinishAsync(List<TopicView> topics, List<string> unclean, Func<Task>? checkAsync, CancellationToken ct)
    {
        var results = topics.Select(t => TopicImport.RecordCutover(t.Name, t.TopicId, isClean: !unclean.Contains(KafkaNames.Of(t))));
        foreach (var commands in results.Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await ChangeAsync(commands, ct);
        }

        var began = Machine.Time.GetTimestamp();
        foreach (var (index, some) in topics.Chunk(MetadataLimits.MaxCommandsPerRequest).Index())
        {
            do
            {
                if (index == 0 && checkAsync is not null)
                {
                    await checkAsync();
                }
            }
            while (!await TryFinishAsync(some, began, ct));
        }
    }

    public Task CommitAsync(OffsetResetRequest request, CancellationToken ct) =>
        retries.RunAsync(end => MetadataClient.PostAsync(cluster, MetadataRoutes.ResetOffsets.Sending(request), end), ct);

    /// <summary>Where an importing partition starts and ends; null if its topic was cut over or deleted.</summary>
    public Task<ImportPosition?> PositionAsync(TopicView topic, int partition, CancellationToken ct) =>
        WriteAsync(topic, partition, ImportWrite.Probe(topic.TopicId), [], ct);

    /// <summary>Appends batches at their offsets. Returns null if the topic was cut over or deleted.</summary>
    /// <exception cref="RefusedException">The partition does not take them.</exception>
    public Task<ImportPosition?> WriteAsync(TopicView topic, int partition, ImportWrite write, byte[] batches, CancellationToken ct) =>
        retries.RunAsync(end => WriteOnceAsync(topic, topic.Partitions[partition].Channel, write, batches, end), ct);

    /// <summary>Committed messages from an offset on. If that was deleted, the page is empty and continues at the start.</summary>
    public async Task<MessagePage> ReadAsync(string topic, int partition, long offset, CancellationToken ct)
    {
        try
        {
            return await ReadAsync(topic, partition, offset.ToString(CultureInfo.InvariantCulture), MessagesPerRead, ct);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.RangeNotSatisfiable))
        {
            var (start, end) = await BoundsAsync(topic, partition, ct);
            return new MessagePage([], start, start, end);
        }
    }

    /// <summary>Where a partition starts and ends for a <c>read_committed</c> consumer.</summary>
    public async Task<(long Start, long End)> BoundsAsync(string topic, int partition, CancellationToken ct)
    {
        var page = await ReadAsync(topic, partition, "latest", 1, ct);
        return (page.StartOffset, page.EndOffset);
    }

    private async Task<bool> TryFinishAsync(TopicView[] topics, long began, CancellationToken ct)
    {
        try
        {
            await ChangeAsync([.. topics.Select(topic => TopicImport.Finish(topic.Name, topic.TopicId))], ct);
            return true;
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.SecondaryBehind)
            && Machine.Time.GetElapsedTime(began) is var waited && waited < ImportSession.Timeout)
        {
            if (waited >= _nextProgress)
            {
                _nextProgress = waited + ProgressInterval;
                var left = Lines.Span((ImportSession.Timeout - waited).TotalMilliseconds);
                await ExitCode.SayAsync($"Waiting: {e.Message.Split(". ")[0]} ({left} left).");
            }

            await Task.Delay(Backoff, Machine.Time, ct);
            return false;
        }
    }

    private Task<MessagePage> ReadAsync(string topic, int partition, string offset, int max, CancellationToken ct)
    {
        var route = MessageRoutes.ConsumeMessages.At(topic).At(partition).With(InQuery.Offset, offset).With(InQuery.Max, max);
        return retries.RunAsync(end => cluster.GatewayAsync(route, end), ct);
    }

    private async Task<ImportPosition?> WriteOnceAsync(
        TopicView topic, string channel, ImportWrite write, byte[] batches, CancellationToken ct)
    {
        try
        {
            return await cluster.GatewayAsync(write.RouteTo(channel).Sending(new RawBody(batches)), ct);
        }
        catch (RefusedException e) when (e.Code is nameof(ApiErrorCode.NotFound) or nameof(ApiErrorCode.Conflict))
        {
            var now = (await TopicListing.FindStoredAsync(cluster, topic.Name, ct))?.Topics[0];
            if (now?.TopicId != topic.TopicId || !now.Lifecycle().IsFilling)
            {
                return null;
            }

            if (e.Code == nameof(ApiErrorCode.NotFound))
            {
                throw new NoAnswerException($"Baton has not opened all partitions of {KafkaNames.Of(topic)} yet.", "Run `baton status`.");
            }

            throw;
        }
    }
}
