using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>The changes to the configs of one topic, broker or group.</summary>
internal sealed record ResourceChanges(sbyte Type, string Name, IReadOnlyList<ConfigChange> Changes, bool RemovesOthers);

/// <summary>Applies AlterConfigs and IncrementalAlterConfigs. The changes of one resource are made all or not at all.</summary>
internal sealed class ConfigChanges(
    Catalogue catalogue, Brokers brokers, PairRouter router, GroupConfigs groups, SecondaryConfirmation secondaries,
    ConfigPropagation propagation, IOptions<KafkaSettings> settings)
{
    public const sbyte Set = 0;
    private const sbyte Delete = 1;
    private const sbyte Append = 2;
    private const sbyte Subtract = 3;

    public async Task<AlterConfigsResponse> ApplyAsync(IReadOnlyList<ResourceChanges> resources, bool validateOnly, CancellationToken ct)
    {
        var counts = resources.CountBy(r => (r.Type, r.Name)).ToDictionary();
        var results = await ConfigResources.HandleAsync(
            resources,
            async (resource, end) =>
            {
                var result = counts[(resource.Type, resource.Name)] > 1
                    ? AdminResult.Duplicate
                    : CheckForm(resource.Changes) ?? await AlterAsync(resource, validateOnly, end);
                return new AlteredConfigs(result.Error, result.Message, resource.Type, resource.Name);
            },
            ct);
        var response = new AlterConfigsResponse(0, results);
        await propagation.AwaitLeadersAsync(response, ct);
        return response;
    }

    private static AdminResult? CheckForm(IReadOnlyList<ConfigChange> changes)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (var change in changes)
        {
            var problem = !seen.Add(change.Name) ? "is named more than once: name it once"
                : change.Operation is < Set or > Subtract ? $"has operation {change.Operation}: give SET, DELETE, APPEND or SUBTRACT"
                : change.Value is null && change.Operation != Delete ? "has no value: give one, or delete the config"
                : null;
            if (problem is not null)
            {
                return new(KafkaError.InvalidRequest, $"Config '{Names.Shown(change.Name)}' {problem}.");
            }
        }

        return null;
    }

    /// <summary>The new value of each config that is named; or why there is none.</summary>
    private static (Dictionary<string, string?> Values, string? Problem) Resolve(
        ResourceChanges resource, IEnumerable<DescribedConfig> inForce)
    {
        var lists = inForce.Where(c => c.Type == (sbyte)TopicConfigType.List)
            .ToDictionary(c => c.Name, c => TopicConfig.Items(c.Value), StringComparer.Ordinal);
        var values = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (name, operation, value) in resource.Changes)
        {
            if (operation is Append or Subtract && !lists.ContainsKey(name))
            {
                return (values, $"Config '{Names.Shown(name)}' is not a list, so APPEND and SUBTRACT do not apply: use SET.");
            }

            values[name] = operation switch
            {
                Set => value,
                Append => string.Join(',', lists[name].Union(TopicConfig.Items(value), StringComparer.Ordinal)),
                Subtract => string.Join(',', lists[name].Except(TopicConfig.Items(value), StringComparer.Ordinal)),
                _ => null,
            };
        }

        return (values, null);
    }

    private async Task<AdminResult> AlterAsync(ResourceChanges resource, bool validateOnly, CancellationToken ct)
    {
        try
        {
            return await ConfigResources.CheckAsync(resource.Type, resource.Name, brokers, ct) ?? resource.Type switch
            {
                ConfigResources.Topic => await AlterTopicAsync(resource, validateOnly, ct),
                ConfigResources.Group => await AlterGroupAsync(resource, validateOnly, ct),
                _ => await CheckBrokerAsync(resource, ct),
            };
        }
        catch (ApiException e)
        {
            return AdminResult.Of(e, KafkaError.InvalidConfig).ForTopic(resource.Name);
        }
    }

    private async Task<AdminResult> AlterTopicAsync(ResourceChanges resource, bool validateOnly, CancellationToken ct)
    {
        await router.CheckAdminAsync(resource.Name, ct);
        if (await catalogue.FindAsync(resource.Name, ct) is not var (topic, defaults))
        {
            return AdminResult.UnknownTopic(resource.Name);
        }

        var properties = topic.Properties();
        var (values, problem) = Resolve(resource, ConfigDescriptions.OfTopic(properties, defaults));
        foreach (var key in resource.RemovesOthers ? properties.Settings.Keys : [])
        {
            values.TryAdd(key, null);
        }

        if ((problem ?? TopicConfigRules.Check(topic.Config, values)) is { } invalid)
        {
            return new(KafkaError.InvalidConfig, invalid);
        }

        if (!validateOnly && values.Count > 0)
        {
            await catalogue.WriteAsync(new UpdateTopicConfig(topic.Name, values), ct);
        }
        else if (!validateOnly)
        {
            await secondaries.ConfirmAsync(catalogue, resource.Name, ct);
        }

        return AdminResult.Ok;
    }

    private async Task<AdminResult> AlterGroupAsync(ResourceChanges resource, bool validateOnly, CancellationToken ct)
    {
        // No config of a group is a list, so the values in force do not matter.
        var (values, problem) = Resolve(resource, inForce: []);
        if (problem is not null)
        {
            return new(KafkaError.InvalidConfig, problem);
        }

        foreach (var key in resource.RemovesOthers ? GroupConfig.Keys : [])
        {
            values.TryAdd(key, null);
        }

        return await groups.AlterAsync(resource.Name, values, validateOnly, ct);
    }

    private async Task<AdminResult> CheckBrokerAsync(ResourceChanges resource, CancellationToken ct)
    {
        var described = ConfigDescriptions.OfBroker(resource.Name, await catalogue.SettingsAsync(ct), settings.Value).ToList();
        var inForce = described.ToDictionary(c => c.Name, c => c.Value!, StringComparer.Ordinal);
        var (values, problem) = Resolve(resource, described);
        problem ??= values.Select(v => BrokerConfigChanges.Problem(inForce, v.Key, v.Value)).FirstOrDefault(p => p is not null);

        // Kafka has this code for a broker config that cannot change at run time.
        return problem is null ? AdminResult.Ok : new(KafkaError.InvalidRequest, problem);
    }
}
