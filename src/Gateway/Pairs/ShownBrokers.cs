using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Connections;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>
/// The <see cref="BrokerView"/> for a response that names brokers: which clusters, and how many ids for each. As in Kafka, an unreachable
/// secondary is listed to nobody, because admin clients ask every listed broker and new clients any.
/// </summary>
internal sealed class ShownBrokers(Brokers brokers, PairRouter router, IOptions<KafkaSettings> settings)
{
    /// <summary>With a fresh role.</summary>
    /// <exception cref="ApiException">Another broker must respond. That closes the connection.</exception>
    public async Task<BrokerView> ReadAsync(KafkaCall call)
    {
        await brokers.ReadAsync(call.Aborted);
        return For(call);
    }

    /// <summary>For a handler that has just read the role.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public BrokerView For(KafkaCall call)
    {
        var client = call.Client;
        if (brokers.Known is not { } known || router.Decide(Ask.Brokers, known, client) == Verdict.Refuse)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"no broker can be named. {router.WhyNotAtName()}");
        }

        var view = router.ViewFor(known, client).WithoutUnreachableSecondaries();
        var seesOne = view.IsAutomatic ? !client.SeesAllBrokers : settings.Value.ShowsOneBrokerTo(call.Header.ClientId);
        if (seesOne)
        {
            return view with { IdsPerCluster = 1 };
        }

        return view.IsAutomatic && client.Producer is { SeesMoreIds: true } ? view with { IsGrown = true } : view;
    }
}
