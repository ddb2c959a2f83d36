using System.Globalization;
using Baton.Core.Coordination.Groups;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>Reads and changes the configs of groups at the metadata leader.</summary>
internal sealed class GroupConfigs(Catalogue catalogue, SecondaryConfirmation secondaries)
{
    private const sbyte FromSettings = 4;
    private const sbyte FromDefault = 5;
    private const sbyte FromGroup = 8;

    /// <summary>The configs in force. As in Kafka, a group that does not exist has the defaults.</summary>
    /// <exception cref="ApiException">As <see cref="Catalogue.ReadAsync"/>.</exception>
    public async Task<IEnumerable<DescribedConfig>> DescribeAsync(string name, CancellationToken ct)
    {
        var standard = BrokerSettings.Standard;
        var (own, broker) = await ReadAsync(name, ct);
        var inForce = new GroupTimeouts(broker.ConsumerSessionTimeoutMs, broker.ConsumerHeartbeatIntervalMs).With(own);
        return
        [
            Described(
                GroupConfig.HeartbeatInterval,
                inForce.HeartbeatIntervalMs,
                s => s.ConsumerHeartbeatIntervalMs,
                "How often a member with group.protocol=consumer sends a heartbeat"),
            Described(
                GroupConfig.SessionTimeout,
                inForce.SessionTimeoutMs,
                s => s.ConsumerSessionTimeoutMs,
                "A silent member with group.protocol=consumer loses its partitions after this long"),
        ];

        // Synonyms are in order of precedence.
        DescribedConfig Described(string key, int value, Func<BrokerSettings, int> setting, string documentation)
        {
            var synonyms = new List<ConfigSynonym>();
            if (own.ValueOf(key) is { } ownValue)
            {
                synonyms.Add(new(key, ownValue, FromGroup));
            }

            if (setting(broker) != setting(standard))
            {
                synonyms.Add(new($"group.{key}", Text(setting(broker)), FromSettings));
            }

            synonyms.Add(new($"group.{key}", Text(setting(standard)), FromDefault));
            return new(key, Text(value), false, synonyms[0].Source, false, synonyms, (sbyte)TopicConfigType.Integer32, documentation);
        }
    }

    /// <summary>Makes all of the changes or none. A null value removes a config.</summary>
    /// <exception cref="ApiException">As <see cref="Catalogue.ReadAsync"/>.</exception>
    public async Task<AdminResult> AlterAsync(string name, Dictionary<string, string?> changes, bool validateOnly, CancellationToken ct)
    {
        var (own, broker) = await ReadAsync(name, ct);
        if (GroupConfigRules.Check(own, changes, broker) is { } problem)
        {
            return new(KafkaError.InvalidConfig, problem);
        }

        if (validateOnly)
        {
            return AdminResult.Ok;
        }

        var known = changes.Where(c => GroupConfig.Keys.Contains(c.Key, StringComparer.Ordinal)).ToDictionary(StringComparer.Ordinal);
        if (known.Count > 0)
        {
            await catalogue.WriteAsync(new UpdateGroupConfig(name, known), ct);
        }
        else
        {
            await secondaries.ConfirmAsync(catalogue, topic: null, ct);
        }

        return AdminResult.Ok;
    }

    /// <summary>The names of the groups that have configs.</summary>
    /// <exception cref="ApiException">As <see cref="Catalogue.ReadAsync"/>.</exception>
    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken ct)
    {
        var names = new List<string>();
        for (var after = ""; after is not null;)
        {
            var page = await catalogue.ReadAsync(MetadataRoutes.ListGroupConfigs, QueryString.Create("after", after), ct);
            names.AddRange(page?.GroupConfigs?.Select(config => config.Name) ?? []);
            after = page?.Next;
        }

        return names;
    }

    private static string Text(int value) => value.ToString(CultureInfo.InvariantCulture);

    private async Task<(GroupConfig Own, BrokerSettings Broker)> ReadAsync(string name, CancellationToken ct)
    {
        var response = await catalogue.ReadAsync(MetadataRoutes.ReadGroupConfigs.At(KafkaNames.GroupOf(name)), QueryString.Empty, ct);
        return response is { GroupConfigs: { } found, Broker: { } broker }
            ? (found is [var own] ? own : new(name), broker)
            : throw new ApiException(ApiErrorCode.Unavailable, "the metadata leader returned no group configs");
    }
}
