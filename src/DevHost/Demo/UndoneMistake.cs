using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Demo;

/// <summary>The last chapter: a topic's records are deleted by mistake, and a point-in-time restore brings them back.</summary>
internal sealed class UndoneMistake(Narrator narrator, LocalCluster primary, LocalCluster secondary, CancellationToken ct)
{
    private const string Topic = "customers";
    private const int Rows = 100;

    /// <summary>Tells it.</summary>
    public async Task TellAsync()
    {
        narrator.Chapter("Somebody deletes the records of the wrong topic, and a restore undoes that");
        var create = new MetadataCommandsRequest([new CreateTopic(Topic, 1, DemoRun.Nodes)]);
        await PostAsync(MetadataRoutes.WriteCatalogue.Sending(create));
        var rows = Enumerable.Range(1, Rows).Select(row => new MessageBody(Encoding.UTF8.GetBytes($"customer {row}")));
        await PostAsync(MessageRoutes.AppendMessages.At($"{Topic}-0").Sending(new AppendRequest([.. rows])));

        // The time lies between two reads, so that it is in another millisecond than the write and the mistake.
        narrator.Observe($"Messages in {Topic}", Rows, (await ReadAsync(primary)).Count);
        var at = DateTimeOffset.UtcNow;
        var before = await ReadAsync(primary);
        var channel = $"{Topic}-0";
        var deleteAll = MessageRoutes.DeleteMessages.At(channel).Sending(new DeleteMessagesRequest(DeleteMessagesRequest.All));
        _ = (await primary.Client.LeaderAsync(channel, deleteAll, asControlPlane: false, ct)).Value;
        var fromStart = MessageRoutes.ReadMessages.At(channel).With(InQuery.From, 1);
        var read = await primary.Client.LeaderAsync(channel, fromStart, asControlPlane: false, ct);
        narrator.Observe("Reading them after DeleteRecords", "416 RangeNotSatisfiable", $"{read.Status} {read.Problem?.Code}");

        narrator.Say(FormattableString.Invariant($"baton topics restore {Topic} --at {at:HH:mm:ss.fff} --replace"));
        var started = await primary.Client.RestoreAsync(new(Topic, at, Replace: true), ct);
        var operation = await primary.Client.OperationEndedAsync(started.Value.OperationId, TwoClusters.Patience, ct);
        narrator.ObserveSucceeded($"Operation {operation.Id}", operation);
        foreach (var cluster in new[] { primary, secondary })
        {
            var restored = await ReadAsync(cluster);
            narrator.Observe($"Messages at their old offsets in {cluster.ClusterId}", Rows, restored.Count(before.Contains));
        }
    }

    private async Task<List<(long Lsn, string Text)>> ReadAsync(LocalCluster cluster)
    {
        var route = MessageRoutes.ReadMessages.At($"{Topic}-0").With(InQuery.From, 1).With(InQuery.Max, Rows);
        var page = await cluster.Client.NodeAsync(cluster.Gateway, route, false, ct);
        return [.. page.Value.Messages.Select(message => (message.Lsn, Encoding.UTF8.GetString(message.Payload)))];
    }

    private async Task PostAsync<T>(HttpRoute<T> route)
        where T : class =>
        _ = (await primary.Client.NodeAsync(primary.Gateway, route, false, ct)).Value;
}
