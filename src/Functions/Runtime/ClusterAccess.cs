using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Access;

namespace Baton.Functions.Runtime;

/// <summary>
/// Checks the bearer tokens of the cluster's own programs and of its peers. The Functions host has checked its keys before, and the worker
/// cannot see which key a caller sent.
/// </summary>
internal sealed class ClusterAccess
{
    private readonly BearerSecret _cluster;
    private readonly BearerSecret _replication;
    private readonly BearerSecret _gateway;

    /// <summary>Reads and checks the settings.</summary>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A secret is invalid, or equals another.</exception>
    public ClusterAccess(IConfiguration configuration)
    {
        var owners = new Dictionary<string, string>(StringComparer.Ordinal);
        (_cluster, _replication, _gateway) = (Read("Secret"), Read("ReplicationSecret"), Read("GatewaySecret"));

        BearerSecret Read(string name)
        {
            string[] settings = [$"Cluster:{name}", $"Cluster:Alternate{name}"];
            var values = Array.ConvertAll(settings, configuration.OptionalSecret);
            foreach (var (setting, value) in settings.Zip(values))
            {
                if (value is not null && !owners.TryAdd(value, setting) && !settings.Contains(owners[value], StringComparer.Ordinal))
                {
                    throw new InvalidSettingException(
                        setting, InvalidSettingException.Hidden, $"it equals {owners[value]}; use different secrets.");
                }
            }

            return new BearerSecret(values[0], values[1]);
        }
    }

    /// <summary>Whether the request has the cluster secret.</summary>
    public bool IsNode(HttpRequest request) => Has(request, _cluster);

    /// <summary>
    /// Who sends a request without an access token, as far as that is verified: by the host for its keys, and otherwise by the function,
    /// before it records anything. The admin key also opens the routes of the function key.
    /// </summary>
    public string PrincipalOf(HttpRequest request, Caller caller) => caller switch
    {
        Caller.AdminKey => "the admin key",
        Caller.FunctionKey => IsNode(request) ? "a node" : "a key of the function app",
        Caller.Gateway => "a gateway",
        Caller.Replication => "another cluster",
        _ => "nobody",
    };

    /// <summary>Guards a route that only nodes call. Whoever joins is sent the cluster secret, so a function key is not enough.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unauthorized"/>.</exception>
    public void RequireNode(HttpRequest request) =>
        Require(IsNode(request), "Only nodes may call this route: send Cluster:Secret as the bearer token.");

    /// <summary>Guards a route for gateways, which have no function key.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unauthorized"/>.</exception>
    public void RequireGateway(HttpRequest request) =>
        Require(Has(request, _gateway), "Send this cluster's Cluster:GatewaySecret as the bearer token.");

    /// <summary>Guards a route for other clusters, which have no function key.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unauthorized"/>.</exception>
    public void RequirePeer(HttpRequest request) => Require(
        Has(request, _replication),
        "Send this cluster's replication secret as the bearer token. "
        + "It is the cluster's token in the replicate configuration, and its setting Cluster:ReplicationSecret.");

    private static bool Has(HttpRequest request, BearerSecret secret) => secret.Is(BearerSecret.DigestOf(request.Headers.Authorization));

    private static void Require(bool isAllowed, string otherwise)
    {
        if (!isAllowed)
        {
            throw new ApiException(ApiErrorCode.Unauthorized, otherwise);
        }
    }
}
