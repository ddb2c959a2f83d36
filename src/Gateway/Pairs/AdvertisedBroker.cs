using Baton.Core.Pairs.Roles;
using Baton.Edge.Tls;
using Baton.Gateway.Kafka;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>The address of this cluster for Kafka clients. All its gateways name the same, so any of them may respond.</summary>
internal sealed class AdvertisedBroker(IOptions<KafkaSettings> settings)
{
    /// <summary>Where clients come in; its port is known when it is open.</summary>
    public ListenOptions? Door { get; set; }

    /// <summary>The name that clients connect to.</summary>
    public string Host => settings.Value.Host;

    /// <summary>The port that clients connect to.</summary>
    public int Port => settings.Value.AdvertisedPort ?? Door?.IPEndPoint?.Port ?? 0;

    /// <summary>Where the clients of the pair's name come in; null without <c>Kafka:PairPort</c>.</summary>
    public ListenOptions? PairListener { get; set; }

    /// <summary>The address that those connect to.</summary>
    public KafkaAddress? PairName => PairListener is null
        ? null
        : new(settings.Value.PairAdvertisedHost, settings.Value.PairAdvertisedPort ?? PairListener.IPEndPoint?.Port ?? 0);

    /// <summary>Whether clients can reach <see cref="VirtualBrokers"/> wherever they reach the first broker.</summary>
    public bool AllowsVirtualBrokers => CoversSpellings(Host) && (PairName is not { } pair || CoversSpellings(pair.Host));

    /// <summary>How many broker ids a producer can get; null without a listener, or with <c>Kafka:BrokerIds</c>.</summary>
    public int? MaxAutomaticIds =>
        Door is null || settings.Value.BrokerIds is not null ? null : AllowsVirtualBrokers ? VirtualBrokers.Capacity(Host) : 1;

    private bool CoversSpellings(string host) => VirtualBrokers.NameOf(host) is var name
        && (name == host || Door?.ApplicationServices.FindCertificate(KafkaSettings.Section)?.Covers(name) != false);
}
