using System.Net;
using Baton.Edge.Settings;
using Baton.Gateway.Pairs;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>Names the setting, its value and the fix.</summary>
internal sealed class KafkaSettingsCheck : IValidateOptions<KafkaSettings>
{
    public ValidateOptionsResult Validate(string? name, KafkaSettings options)
    {
        var wrong = new SettingProblems();
        wrong.CheckRange("Kafka:Port", options.Port ?? 0, 0, 65_535);
        wrong.CheckRange("Kafka:AdvertisedPort", options.AdvertisedPort ?? 1, 1, 65_535);
        wrong.CheckRange("Kafka:BrokerIds", options.BrokerIds ?? 1, 1, VirtualBrokers.MaxCount);
        wrong.CheckRange("Kafka:MaxReauthMs", options.MaxReauthMs, 0, int.MaxValue);
        wrong.CheckRange("Kafka:MaxConnections", options.MaxConnections, 1, int.MaxValue);
        wrong.CheckRange("Kafka:MaxIdleMs", options.MaxIdleMs, 1_000, int.MaxValue);
        wrong.CheckRange("Kafka:HoldMs", options.HoldMs, 100, 600_000);
        wrong.CheckRange("Kafka:MaxBatchesInFlight", options.MaxBatchesInFlight, 1, 30_000);
        wrong.CheckRange("Kafka:MaxBatchBytesInFlight", options.MaxBatchBytesInFlight, 1024 * 1024, int.MaxValue);
        wrong.CheckRange("Kafka:IsolationTimeoutMs", options.IsolationTimeoutMs, 1_000, 3_600_000);
        var address = wrong.CheckListenAddress("Kafka:ListenAddress", options.ListenAddress);
        if (options.Port is not null && options.AdvertisedHost.Length == 0
            && (IPAddress.Any.Equals(address) || IPAddress.IPv6Any.Equals(address)))
        {
            wrong.Add("Kafka:AdvertisedHost", "", "give the host name to advertise to clients, at which they reach the gateways.");
        }
        else if (options is { Port: not null, BrokerIds: <= VirtualBrokers.MaxCount }
            && VirtualBrokers.Capacity(options.Host) is var capacity && options.BrokerIds > capacity)
        {
            wrong.Add($"Kafka:BrokerIds is {options.BrokerIds}: brokers differ in the letter case of their host, and \"{options.Host}\" "
                + $"allows only {capacity}. Give Kafka:AdvertisedHost a DNS name with at least six letters.");
        }

        CheckPairName(options, wrong);
        return wrong.Result();
    }

    private static void CheckPairName(KafkaSettings options, SettingProblems wrong)
    {
        var host = options.PairAdvertisedHost;
        wrong.CheckRange("Kafka:PairPort", options.PairPort ?? 0, 0, 65_535);
        wrong.CheckRange("Kafka:PairAdvertisedPort", options.PairAdvertisedPort ?? 1, 1, 65_535);
        if (options.PairPort is not { } port)
        {
            if (host.Length > 0 || options.PairAdvertisedPort is not null)
            {
                wrong.Add("Kafka:PairPort", "", "give the port on which to listen for the clients of Kafka:PairAdvertisedHost.");
            }
        }
        else if (options.Port is null || (port != 0 && port == options.Port))
        {
            wrong.Add("Kafka:PairPort", $"{port}", "give Kafka:Port too, and another port in each.");
        }
        else if (Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            wrong.Add("Kafka:PairAdvertisedHost", host, "give the host name that follows the pair's primary, without a port.");
        }
    }
}
