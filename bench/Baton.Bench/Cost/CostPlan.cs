using System.Globalization;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Cost;

/// <summary>How each application of a run is measured.</summary>
/// <param name="Conditions">Storage, pacing, leader policy and TLS.</param>
/// <param name="BrokerIds">The gateway's <c>Kafka:BrokerIds</c>; null leaves it unset.</param>
/// <param name="Rate">Messages that the producer sends per second.</param>
/// <param name="Consumers">Members of the consumer group.</param>
/// <param name="WarmUp">Time under load that is not counted.</param>
/// <param name="Counted">Time under load that is.</param>
/// <param name="Say">Shows progress.</param>
internal sealed record CostPlan(
    Conditions Conditions, int? BrokerIds, int Rate, int Consumers, TimeSpan WarmUp, TimeSpan Counted, Action<string> Say)
{
    /// <summary>The run ends with the <see cref="RelayFloor"/>.</summary>
    public bool HasFloor { get; init; }

    public LocalClusterOptions Apply(LocalMachine machine, LocalClusterOptions options) => Conditions.Apply(machine, options) with
    {
        GatewaySettings = BrokerIds is { } ids
            ? new Dictionary<string, string>(options.GatewaySettings, StringComparer.Ordinal)
            {
                ["Kafka__BrokerIds"] = ids.ToString(CultureInfo.InvariantCulture),
            }
            : options.GatewaySettings,
    };
}
