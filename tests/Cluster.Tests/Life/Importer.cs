using System.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Core.Coordination.OffsetResets;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Import;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Imports one topic after another, with the requests of <c>baton import</c> and a list for its source. Each event begins a step: the
/// creation, half of the records, or the rest with the cutover and a first write. A step that fails is left to the next.
/// </summary>
internal sealed class Importer(TestCluster cluster, Ledger ledger)
{
    private const int Records = 4, GroupOffset = 3;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly List<Import> _cutOver = [];
    private Task _step = Task.CompletedTask;
    private Import? _running;
    private int _count;

    public void Step()
    {
        if (_step.IsCompleted)
        {
            _running ??= NewImport($"imported{_count++}");
            cluster.Clock.Watch(_step = TryAsync(() => StepAsync(ledger.Acknowledging, _running)));
        }
    }

    /// <summary>Takes the next step, and aborts an import only if status says to. Returns whether none is left.</summary>
    public async Task<bool> CompleteAsync(Region primary)
    {
        await _step;
        var service = await cluster.Operator.GetAsync(primary, MonitoringRoutes.CheckServiceAtControlPlane);
        foreach (var problem in (service?.Problems ?? []).Where(p => p.Fix.Contains("baton import abort", StringComparison.Ordinal)))
        {
            await cluster.Operator.RunAsync($"import abort --include {problem.Subject} --yes -c {primary}");
        }

        if (_running is { } import)
        {
            await TryAsync(() => StepAsync(primary, import));
        }

        return _running is null;
    }

    /// <summary>Every topic that was cut over is whole and writable. A promotion with loss may take only its first write.</summary>
    public async Task AuditAsync(Region primary, IReadOnlyDictionary<(string Topic, int Index), Polled> logs)
    {
        _cutOver.RemoveAll(import => ledger.HasLoss && !import.IsMirrored);
        var topics = await primary.Client.TopicsAsync();
        foreach (var import in _cutOver)
        {
            var messages = logs.GetValueOrDefault((import.Name, 0))?.Messages ?? [];
            var group = await primary.Client.SendAsync<MetadataAnswer>($"metadata/groups/{import.Name}");
            var committed = group.IsSuccess ? group.Value.Group!.Offsets?.SingleOrDefault()?.Offset - 1 : null;
            var isImporting = topics.Any(topic => topic.Name == import.Name && topic.Lifecycle().IsFilling);
            import.Written = ledger.HasLoss && !messages.Exists(m => m == import.Written) ? null : import.Written;
            if (isImporting || committed != GroupOffset || !messages.Take(Records).SequenceEqual(import.Source)
                || (import.Written is { } written && !messages.Contains(written)))
            {
                throw new ViolationException(
                    Promise.NothingLost,
                    $"{import.Name} was cut over and got {import.Written}, but {primary} has [{string.Join(", ", messages)}] "
                    + $"and the group offset [{committed}]{(isImporting ? ", and takes it for importing" : "")}");
            }

            import.IsMirrored = true;
        }
    }

    /// <summary>After a cutover, a sink that repeats a commit of the source gets an error after which Flink continues.</summary>
    public Task AuditSourceCommitAsync(KafkaClient client) => _cutOver.Count == 0 ? Task.CompletedTask : client.InsistAsync(async () =>
    {
        var commit = new EndTxnRequest("sink-of-the-source", 7, 0, true);
        return (await client.CallCoordinatorAsync<EndTxnResponse>(KafkaClient.TransactionKey, commit.TransactionalId, commit)).Error switch
        {
            KafkaError.ProducerFenced or KafkaError.UnknownProducerId => KafkaError.None,
            (KafkaError.None or KafkaError.InvalidProducerIdMapping) and var error =>
                throw new ViolationException(Promise.Recovers, $"a commit from an import's source got {error}"),
            var error => error,
        };
    });

    private Import NewImport(string name) =>
        new(name, [.. Enumerable.Range(0, Records).Select(offset => NewMessage(name) with { Offset = offset })]);

    private Message NewMessage(string topic) => ledger.Send("importer", isIdempotent: false, topic, 0).Message;

    private async Task TryAsync(Func<Task> stepAsync)
    {
        try
        {
            await stepAsync();
        }
        catch (Exception e) when (e is HttpRequestException or TimeoutException or OperationCanceledException)
        {
            cluster.Log.Write("importer", $"left a step to the next: {e.Message}");
        }
    }

    private async Task StepAsync(Region region, Import import)
    {
        var topics = (await CallAsync<MetadataAnswer>(region, "metadata/topics")).Topics!;
        if (topics.FirstOrDefault(t => t.Name == import.Name) is not { } topic)
        {
            var config = new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["baton.import"] = "life/",
                ["baton.cutover"] = "clean",
                ["retention.ms"] = "-1",
            };
            await RunAsync(region, new CreateTopic(import.Name, 1, Config: config));
            return;
        }

        if (topic.Partitions is not [{ Channel: var channel }])
        {
            return;
        }

        if (topic.Lifecycle().IsFilling)
        {
            var from = (int)(await WriteAsync(region, topic, 0, [])).EndOffset;
            if ((await WriteAsync(region, topic, from, [.. import.Source.Skip(from).Take(Records / 2)])).EndOffset < Records)
            {
                return;
            }

            await CutOverAsync(region, topic, import);
        }

        // A secondary has the end of an import before its primary, so after a lost response only a write shows that it is over.
        var message = NewMessage(import.Name);
        var body = new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(message.Value), Key: message.Key)]);
        var appended = await CallAsync<AppendResponse>(region, $"channels/{channel}/messages", body);
        import.Written = message with { Offset = appended.LastLsn - 1 };
        End(import);
    }

    private async Task CutOverAsync(Region region, TopicView topic, Import import)
    {
        var offsets = new OffsetResetRequest(import.Name, [new(import.Name, 0, GroupOffset, TopicId: topic.TopicId)]);
        await CallAsync<OffsetResetResponse>(region, "metadata/reset-offsets", offsets);
        var hadSecondary = await HasSecondaryAsync(region);
        await RunAsync(region, TopicImport.Finish(topic.Name, topic.TopicId));
        End(import);
        import.IsMirrored = hadSecondary && await HasSecondaryAsync(region);
    }

    private void End(Import import)
    {
        if (_running == import)
        {
            _cutOver.Add(import);
            _running = null;
            cluster.Log.Write("importer", $"cut over {import.Name}");
        }
    }

    private async Task<bool> HasSecondaryAsync(Region region) =>
        await cluster.Operator.GetAsync(region, PairRoutes.ReadReplicateConfiguration) is { Role: ClusterRole.Primary };

    private Task<ImportPosition> WriteAsync(Region region, TopicView topic, int from, Message[] messages)
    {
        var timestamp = cluster.Test.GetUtcNow().ToUnixTimeMilliseconds();
        var records = Array.ConvertAll(
            messages, m => new KafkaRecord(m.Offset, timestamp, Encoding.UTF8.GetBytes(m.Key), Encoding.UTF8.GetBytes(m.Value), []));
        var path = new ImportWrite(topic.TopicId, from, from + records.Length, 0).RouteTo(topic.Partitions[0].Channel).RelativeTarget;
        return CallAsync<ImportPosition>(region, path, new ReadOnlyMemory<byte>(records.Length == 0 ? [] : RecordBatch.Of(records)));
    }

    private Task<MetadataCommandsResponse> RunAsync(Region region, MetadataCommand command) =>
        CallAsync<MetadataCommandsResponse>(region, "metadata/commands", new MetadataCommandsRequest([command]));

    private async Task<T> CallAsync<T>(Region region, string path, object? body = null) =>
        (await region.Client.CallAsync<T>(region.Address, path, body).WaitAsync(RequestTimeout, cluster.Test)).Value;

    /// <summary>A topic and its group, which have one name.</summary>
    private sealed class Import(string name, IReadOnlyList<Message> source)
    {
        public string Name => name;

        public IReadOnlyList<Message> Source => source;

        /// <summary>The other cluster was a secondary throughout the cutover, or has caught up since.</summary>
        public bool IsMirrored { get; set; }

        /// <summary>The write that was acknowledged after the cutover.</summary>
        public Message? Written { get; set; }
    }
}
