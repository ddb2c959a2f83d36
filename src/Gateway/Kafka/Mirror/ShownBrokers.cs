using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Mirror;

/// <summary>The <see cref="BrokerView"/> for a response that names brokers: which clusters, and how many ids for each.</summary>
internal sealed class ShownBrokers(Brokers brokers, PairRouter router, IOptions<KafkaSettings> settings)
{
    /// <summary>With a fresh role, and without an unreachable secondary.</summary>
    /// <exception cref="ApiException">Another broker must respond. That closes the connection.</exception>
    public async Task<BrokerView> ReadAsync(KafkaCall call)
    {
        await brokers.ReadAsync(call.Aborted);
        return Shown(call, needsAddresses: false);
    }

    /// <summary>For a Metadata response, whose handler has just read the role.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public BrokerView For(MetadataRequest request, KafkaCall call) => Shown(call, NeedsAddresses(request, call.Client));

    /// <summary>Whether a Java client that asks for no topic may be an idle producer, or the admin client of Streams or Connect.</summary>
    public bool MayBeApplication(KafkaClient client) =>
        !IsTool(client) || client.Software.ClientId.EndsWith("-admin", StringComparison.Ordinal);

    private BrokerView Shown(KafkaCall call, bool needsAddresses)
    {
        var client = call.Client;
        if (brokers.Known is not { } known || router.Decide(Ask.Brokers, known, client) == Verdict.Refuse)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"no broker can be named. {router.WhyNotAtName()}");
        }

        var view = router.Listed(router.ViewFor(known, client), needsAddresses);
        var seesOne = view.IsAutomatic ? !client.SeesAllBrokers : settings.Value.ShowsOneBrokerTo(call.Header.ClientId);
        if (seesOne)
        {
            return view with { IdsPerCluster = 1 };
        }

        return view.IsAutomatic && client.Producer is { SeesMoreIds: true } ? view with { IsGrown = true } : view;
    }

    /// <summary>See <see cref="Situation.NeedsAddresses"/>. For most libraries only the connection's history shows it.</summary>
    private bool NeedsAddresses(MetadataRequest request, KafkaClient client) => client switch
    {
        _ when client.Has(Quirks.PrefersIdleBrokers) => false,
        { HasCarriedRecords: true } => true,
        { HasListedGroups: true } => false,

        // Java's admin client takes its brokers only from a request without topics. An idle producer sends the same bytes.
        _ when client.Has(Quirks.ForgetsBootstrapServers) => request.Topics is not [] || MayBeApplication(client),

        // A producer may still take the secondary for a coordinator. Consumers and the admin API do not ask to create topics.
        _ when client.Has(Quirks.DropsUnlistedBrokers) => request is { Topics: [_, ..], AllowAutoTopicCreation: true } && !IsTool(client),

        // It has not just started, as a group's member without partitions.
        { HasSeenPeerUp: true } => request.Topics is [_, ..],

        // Clients whose writes wait for the secondary time out, and ask on a new connection. No new one could write either.
        _ => request.Topics?.Any(topic => WaitsForSecondary(topic.Name)) == true,
    };

    private bool IsTool(KafkaClient client) => settings.Value.ShowsOneBrokerTo(client.Software.ClientId);

    private bool WaitsForSecondary(string? topic) => brokers.Known?.Role is { } role
        && (role.HasLagLimit || (topic is not null && TopicFilter.MatchesAny(role.SyncPatterns ?? [], topic)));
}
