using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;

namespace Baton.Cli.Metadata.Topics;

/// <summary>What one cluster reports of a topic's <see cref="TopicRemnants"/>, or why it does not.</summary>
internal sealed record RemnantErasure(RemnantReport? Result, string? Error = null)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Only lists them.</summary>
    public static Task<RemnantErasure> ListAsync(ClusterApi cluster, string name, bool onlyMirrored, CancellationToken ct) =>
        PollAsync(cluster, new EraseRemnantsRequest(name, null, onlyMirrored, Machine.Random.Next()), ct);

    /// <summary>The deleted topics of a Kafka name. That needs no right to delete.</summary>
    public static async Task<List<DeletedTopicView>> DeletedAsync(ClusterApi cluster, string name, CancellationToken ct)
    {
        var response = await MetadataClient.AskAsync(cluster, MetadataRoutes.ListDeletedTopics, ct);
        var deleted = response.DeletedTopics ?? [];
        return [.. deleted.Where(topic => topic.KafkaName == name)];
    }

    /// <summary>Nothing is left.</summary>
    public bool IsComplete() => Result is { Left: [], LeftLogs: 0 };

    /// <summary>Erases those that this has listed, and so no topic that was deleted while the operator typed.</summary>
    public Task<RemnantErasure> EraseAsync(ClusterApi cluster, string name, bool onlyMirrored, CancellationToken ct) => Result is null
        ? Task.FromResult(this)
        : PollAsync(cluster, new(name, [.. Result.Left.Select(r => r.TopicId)], onlyMirrored, Machine.Random.Next()), ct);

    private static async Task<RemnantErasure> PollAsync(ClusterApi cluster, EraseRemnantsRequest request, CancellationToken ct)
    {
        var retries = new CallRetries(TimeSpan.FromSeconds(30));
        try
        {
            while (true)
            {
                var route = MetadataRoutes.EraseRemnants.Sending(request);
                var response = await retries.RunAsync(end => MetadataClient.PostAsync(cluster, route, end), ct);
                if (response.Result is { } result)
                {
                    return new(result);
                }

                await Task.Delay(PollInterval, Machine.Time, ct);
            }
        }
        catch (Exception e) when (e is RefusedException or CannotLookException)
        {
            return new(null, e.Message);
        }
    }
}
