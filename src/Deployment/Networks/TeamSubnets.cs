using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Baton.Deployment.Azd;
using Baton.Deployment.Hooks;
using Baton.Deployment.Requests;
using Baton.Deployment.Sizes;

namespace Baton.Deployment.Networks;

/// <summary>Checks the subnets of a team's own network against what AKS, Container Apps and Flex Consumption require.</summary>
internal sealed class TeamSubnets(AzdSettings settings, string networkName, JsonNode? network)
{
    public const string Endpoints = "BATON_ENDPOINT_SUBNET_ID";
    public const string DefaultServiceRange = "172.16.0.0/16";

    private const string Nodes = "BATON_NODE_SUBNET_ID";
    private const string Gateways = "BATON_GATEWAY_SUBNET_ID";
    private const string ControlPlane = "BATON_CONTROL_PLANE_SUBNET_ID";
    private const string Services = "BATON_SERVICE_CIDR";
    private const string Apps = "Microsoft.App/environments";

    // AKS's ranges also apply to Container Apps, which runs on it.
    private static readonly string[] AksRanges = ["169.254.0.0/16", "172.30.0.0/16", "172.31.0.0/16", "192.0.2.0/24"];
    private static readonly string[] ContainerAppsRanges = ["100.100.0.0/17", "100.100.128.0/19", "100.100.160.0/19", "100.100.192.0/19"];

    private readonly HashSet<IPNetwork> _taken = [];

    public static IReadOnlyList<string> Variables { get; } = [Nodes, Gateways, ControlPlane, Endpoints];

    public static async Task CheckAsync(HookContext hook)
    {
        const string Segment = TeamResources.Segment;
        var settings = hook.Settings;
        var subscription = ClusterGroup.SubscriptionId(settings);
        var pattern = $@"{Regex.Escape(subscription)}/resourceGroups/{Segment}/providers/Microsoft\.Network/virtualNetworks/{Segment}";
        if (!TeamResources.IsId(settings[Nodes], $"{pattern}/subnets/{Segment}"))
        {
            throw settings.Invalid(Nodes, $"Give the resource id of a subnet in {subscription}.");
        }

        var segments = settings[Nodes].Split('/')[..^2];
        var id = string.Join('/', segments);
        if (id.StartsWith($"{ClusterGroup.Id(settings)}/", StringComparison.OrdinalIgnoreCase))
        {
            throw settings.Invalid(Nodes, "azd down would delete that network. Use one in another resource group.");
        }

        var reply = await hook.GetResourceAsync($"{id}?api-version=2024-05-01");
        if (!reply.Succeeded)
        {
            throw settings.Invalid(Nodes, $"Its network cannot be read: {reply}");
        }

        var region = settings["AZURE_LOCATION"].Replace(" ", "", StringComparison.Ordinal);
        if (region.Length > 0 && !Same(reply.Json["location"], region))
        {
            throw settings.Invalid("AZURE_LOCATION", $"Set it to the network's region, {reply.Json["location"]}.");
        }

        new TeamSubnets(settings, segments[^1], reply.Json["properties"]).Check();
    }

    private static bool Same(JsonNode? node, string text) => text.Equals((string?)node, StringComparison.OrdinalIgnoreCase);

    private static bool Overlap(IPNetwork first, IPNetwork second) =>
        first.Contains(second.BaseAddress) || second.Contains(first.BaseAddress);

    private static IEnumerable<IPNetwork> Ipv4Ranges(JsonNode? owner) =>
        (owner?["addressPrefixes"]).Items().Prepend(owner?["addressPrefix"]).OfType<JsonNode>()
        .Select(prefix => IPNetwork.Parse($"{prefix}"))
        .Where(range => range.BaseAddress.AddressFamily == AddressFamily.InterNetwork);

    private void Check()
    {
        // A machine and its 30 pods, with a spare machine for upgrades. Azure keeps five addresses, and a private API server takes one.
        var machines = ClusterSize.Of(settings).Nodes + 1;
        CheckSubnet(Nodes, (machines * 31) + 6, delegation: "");
        CheckUnreserved(Gateways, CheckSubnet(Gateways, 32, Apps), "Container Apps", ContainerAppsRanges);
        CheckSubnet(ControlPlane, 32, Apps);
        if (settings[ControlPlane].Split('/')[^1].Contains('_', StringComparison.Ordinal))
        {
            throw settings.Invalid(
                ControlPlane, "Flex Consumption cannot join a subnet with an underscore in its name. Create one without.");
        }

        if (settings.IsTrue("BATON_PRIVATE_NETWORK"))
        {
            CheckSubnet(Endpoints, 16, delegation: "");
        }

        CheckServiceRange();
        var hasRoute = settings["BATON_OUTBOUND_TYPE"] switch
        {
            "userDefinedRouting" => Subnet(Nodes)?["routeTable"] is not null,
            "userAssignedNATGateway" => Subnet(Nodes)?["natGateway"] is not null,
            _ => true,
        };
        if (!hasRoute)
        {
            throw settings.Invalid("BATON_OUTBOUND_TYPE", "First give the nodes' subnet the route table or NAT gateway for that.");
        }
    }

    private JsonNode? Subnet(string variable) =>
        (network?["subnets"]).Items().FirstOrDefault(subnet => Same(subnet["id"], settings[variable]))?["properties"];

    private IPNetwork CheckSubnet(string variable, int addresses, string delegation)
    {
        if (!settings.Has(variable))
        {
            throw settings.Invalid(variable, "Give all of the cluster's subnets, or none.");
        }

        var subnet = Subnet(variable);
        if (Ipv4Ranges(subnet).ToList() is not [var range, ..])
        {
            throw settings.Invalid(variable, $"Give the id of a subnet that exists in the nodes' network, {networkName}.");
        }

        if (!_taken.Add(range))
        {
            throw settings.Invalid(variable, "Another setting names that subnet. Each needs its own.");
        }

        if (1L << (32 - range.PrefixLength) < addresses)
        {
            throw settings.Invalid(variable, $"Its range {range} is too small. It needs {addresses} addresses.");
        }

        var delegations = string.Join(',', (subnet?["delegations"]).Items().Select(d => (string?)d["properties"]?["serviceName"]));
        if (!delegations.Equals(delegation, StringComparison.OrdinalIgnoreCase))
        {
            throw settings.Invalid(variable, $"It must be delegated to {(delegation.Length > 0 ? delegation : "no service")}.");
        }

        CheckUnreserved(variable, range, "AKS", AksRanges);
        return range;
    }

    private void CheckServiceRange()
    {
        var text = settings.Or(Services, DefaultServiceRange);
        var services = IPNetwork.Parse(text);
        CheckUnreserved(Services, services, "AKS", AksRanges);
        var spaces = (network?["virtualNetworkPeerings"]).Items().Select(peering => peering["properties"]?["remoteAddressSpace"])
            .Prepend(network?["addressSpace"]);
        if (spaces.SelectMany(Ipv4Ranges).Where(range => Overlap(range, services)).ToList() is [var used, ..])
        {
            throw new DeploymentException($"{Services} is {text}, which overlaps {used} of the network or a peer. Give an unused range.");
        }
    }

    private void CheckUnreserved(string variable, IPNetwork range, string service, string[] reservedRanges)
    {
        if (reservedRanges.FirstOrDefault(reserved => Overlap(range, IPNetwork.Parse(reserved))) is { } reserved)
        {
            throw settings.Invalid(
                variable,
                $"The range {range} overlaps {reserved}, which {service} reserves. "
                + $"Use a range outside {string.Join(", ", reservedRanges)}.");
        }
    }
}
