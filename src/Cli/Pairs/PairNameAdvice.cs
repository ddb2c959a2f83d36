using Baton.Cli.Monitoring.Status;
using Baton.Cli.Runtime.Connections;

namespace Baton.Cli.Pairs;

/// <summary>What a change of roles means for the pair's name. Only the gateways know whether the pair has one.</summary>
internal static class PairNameAdvice
{
    /// <summary>
    /// Prints how to take the name from <paramref name="former"/>, unless the pair is known to have none. A primary that is cut off
    /// passes the probe until it hears of the promotion, also under RPO 0.
    /// </summary>
    public static async Task SayAfterPromotionAsync(Asked asked, string former, CancellationToken cancellationToken)
    {
        var gateway = await ReadGatewayAsync(asked, cancellationToken);
        if (gateway is { PairName: null })
        {
            return;
        }

        var name = gateway is null ? "the pair's name, if there is one" : $"the pair's name, {gateway.PairName}";
        asked.Say($"If {former} is running but cut off, it may keep {name}. Until the failback, change your DNS record, "
            + "or disable its endpoint, `first` or `second`:");
        asked.Say("  az network traffic-manager endpoint update --resource-group GROUP --profile-name PROFILE "
            + "--type externalEndpoints --name ENDPOINT --endpoint-status Disabled");
        asked.Say($"Restart the applications that are connected to {former}, since DNS moves no open connection.");
    }

    /// <summary>Prints that <paramref name="keeper"/> keeps the pair's name, if the pair is known to have one.</summary>
    public static async Task SayBeforeDetachAsync(Asked asked, string keeper, CancellationToken cancellationToken)
    {
        if (await ReadGatewayAsync(asked, cancellationToken) is { PairName: { } name })
        {
            asked.Say($"{keeper} keeps the pair's name, {name}. A detached cluster refuses the clients of that name, "
                + "unless its gateways have Cluster:Paired=false.");
        }
    }

    // Null if no gateway's address is saved, or none responds there. JSON has no advice, so it does not wait for one.
    private static async Task<GatewayHealth?> ReadGatewayAsync(Asked asked, CancellationToken cancellationToken) =>
        !asked.Json && asked.Cluster.Cluster.Profile.Gateway is { } address
            ? await GatewayHealth.ReadAsync(asked.Cluster, address, cancellationToken)
            : null;
}
