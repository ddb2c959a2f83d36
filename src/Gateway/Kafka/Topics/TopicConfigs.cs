using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Topics;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>
/// Settings of topics. Baton keeps them and does nothing by them; a few that tools look for are there in any case, and say what is so.
/// </summary>
internal sealed class TopicConfigs(TopicDirectory topics, Catalogue catalogue, IOptions<KafkaSettings> settings)
{
    private const sbyte OfTopic = 2;
    private const sbyte OfBroker = 4;
    private const sbyte SetAtTopic = 1;
    private const sbyte ByDefault = 5;
    private const sbyte Sets = 0;
    private const sbyte Removes = 1;
    private const sbyte AddsToList = 2;
    private const sbyte TakesFromList = 3;

    private Dictionary<string, string> Defaults =>
        TopicConfigTable.All.ToDictionary(c => c.Name, c => c.Default(catalogue.Defaults), StringComparer.Ordinal);

    public async Task<DescribeConfigsResponse> DescribeAsync(DescribeConfigsRequest request, CancellationToken ct)
    {
        var results = new List<DescribedConfigs>();
        foreach (var asked in request.Resources)
        {
            var found = await FindAsync(asked.Type, asked.Name, ct);
            var isBroker = asked.Type == OfBroker;
            var own = found.Config.Where(c => TopicConfigTable.Find(c.Key)?.Accepts(c.Value) != false).ToDictionary(StringComparer.Ordinal);
            var all = (isBroker ? BrokerSettings() : Defaults).Where(d => !own.ContainsKey(d.Key))
                .Select(d => new DescribedConfig(d.Key, d.Value, isBroker, ByDefault, false, []))
                .Concat(own.Select(c => new DescribedConfig(c.Key, c.Value, false, SetAtTopic, false, [])))
                .Where(c => found.Error == KafkaError.None && asked.Keys?.Contains(c.Name, StringComparer.Ordinal) != false);
            results.Add(new DescribedConfigs(found.Error, found.Message, asked.Type, asked.Name, [.. all]));
        }

        return new DescribeConfigsResponse(0, results);
    }

    /// <summary>All settings are as given from then on; those that are not given are gone.</summary>
    public async Task<AlterConfigsResponse> ReplaceAsync(AlterConfigsRequest request, CancellationToken ct)
    {
        var responses = new List<AlteredConfigs>();
        foreach (var asked in request.Resources)
        {
            responses.Add(await ChangeAsync(asked.Type, asked.Name, request.ValidateOnly, before =>
            {
                var changes = before.Keys.ToDictionary(k => k, _ => (string?)null, StringComparer.Ordinal);
                foreach (var config in asked.Configs)
                {
                    changes[config.Name] = config.Value;
                }

                return changes;
            }, ct));
        }

        return new AlterConfigsResponse(0, responses);
    }

    /// <summary>Some settings are set or removed, or changed as the lists that they are.</summary>
    public async Task<AlterConfigsResponse> ChangeAsync(IncrementalAlterConfigsRequest request, CancellationToken ct)
    {
        var responses = new List<AlteredConfigs>();
        foreach (var asked in request.Resources)
        {
            responses.Add(await ChangeAsync(
                asked.Type,
                asked.Name,
                request.ValidateOnly,
                before => asked.Configs.DistinctBy(c => c.Name, StringComparer.Ordinal)
                    .ToDictionary(c => c.Name, c => After(c, before), StringComparer.Ordinal),
                ct));
        }

        return new AlterConfigsResponse(0, responses);
    }

    private string? After(ConfigChange change, IReadOnlyDictionary<string, string> before)
    {
        static string[] items(string? list) =>
            (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var present = items(before.GetValueOrDefault(change.Name) ?? Defaults.GetValueOrDefault(change.Name));
        return change.Operation switch
        {
            Sets => change.Value,
            Removes => null,
            AddsToList => string.Join(',', present.Union(items(change.Value), StringComparer.Ordinal)),
            TakesFromList => string.Join(',', present.Except(items(change.Value), StringComparer.Ordinal)),
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, $"{change.Operation} is no way to change a setting"),
        };
    }

    private static IReadOnlyDictionary<string, string?> Checked(IReadOnlyDictionary<string, string?> changes) =>
        changes.ContainsKey(KafkaNames.Setting)
            ? throw new ApiException(ApiErrorCode.InvalidArgument, $"{KafkaNames.Setting} is the topic's name, which does not change")
            : changes;

    private Dictionary<string, string> BrokerSettings() => new(StringComparer.Ordinal)
    {
        ["auto.create.topics.enable"] = settings.Value.CreatesTopics ? "true" : "false",
        ["delete.topic.enable"] = "true",
        ["message.max.bytes"] = Defaults["max.message.bytes"],
    };

    private async Task<Found> FindAsync(sbyte type, string name, CancellationToken ct)
    {
        if (type != OfTopic)
        {
            return type == OfBroker ? new Found() : new Found(KafkaError.InvalidRequest, "only topics and brokers have settings");
        }

        try
        {
            return await topics.LookUpAsync(name, ct) is { } topic
                ? new Found { Config = topic.View.Config.Where(c => c.Key != KafkaNames.Setting).ToDictionary(StringComparer.Ordinal) }
                : new Found(KafkaError.UnknownTopicOrPartition);
        }
        catch (ApiException e)
        {
            return new Found(e.ToKafka(), e.Message);
        }
    }

    private async Task<AlteredConfigs> ChangeAsync(
        sbyte type,
        string name,
        bool validateOnly,
        Func<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string?>> change,
        CancellationToken ct)
    {
        var found = type == OfBroker
            ? new Found(KafkaError.InvalidRequest, "what brokers have is set in Baton's own settings")
            : await FindAsync(type, name, ct);
        try
        {
            if (found.Error == KafkaError.None && Checked(change(found.Config)) is { Count: > 0 } changes && !validateOnly)
            {
                await catalogue.WriteAsync(new UpdateTopicConfig(KafkaNames.TopicOf(name), changes), ct);
            }
        }
        catch (ApiException e)
        {
            found = new Found(e.Error.Code == ApiErrorCode.InvalidArgument ? KafkaError.InvalidConfig : e.ToKafka(), e.Message);
        }

        return new AlteredConfigs(found.Error, found.Message, type, name);
    }

    /// <summary>Whose settings are asked for, and what is set of them; or why there are none.</summary>
    private sealed record Found(KafkaError Error = KafkaError.None, string? Message = null)
    {
        public Dictionary<string, string> Config { get; init; } = new(StringComparer.Ordinal);
    }
}
