using Baton.Core.Http.Routes;
using Baton.Edge.Access;
using Baton.Edge.Audit;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Access;

/// <summary>Tells by the Authorization header who calls.</summary>
internal sealed class NodeSecrets(IOptions<ClusterSettings> cluster)
{
    private readonly BearerSecret _control = new(cluster.Value.Secret, cluster.Value.AlternateSecret);
    private readonly BearerSecret _gateway = new(cluster.Value.GatewaySecret, cluster.Value.AlternateGatewaySecret);
    private readonly BearerSecret _client =
        cluster.Value.AcceptClientSecret ? new(cluster.Value.ClientSecret, cluster.Value.AlternateClientSecret) : new(null);

    private readonly BearerSecret _replication = new(cluster.Value.ReplicationSecret, cluster.Value.AlternateReplicationSecret);

    /// <summary>
    /// Whom <paramref name="authorization"/> proves the caller to be. No two secrets are the same; all are looked at, so that the time does
    /// not say which it was.
    /// </summary>
    public Caller Identify(string? authorization)
    {
        var given = BearerSecret.DigestOf(authorization);
        var isControl = _control.Is(given);
        var isClient = _client.Is(given) | _gateway.Is(given);
        var isReplication = _replication.Is(given);
        if (isControl)
        {
            return Caller.Control;
        }

        if (isClient)
        {
            return Caller.Client;
        }

        return isReplication ? Caller.Replication : Caller.Anyone;
    }

    /// <summary>Whether a gateway has signed the principal. A node without the gateway secret cannot tell.</summary>
    public bool IsSignedByGateway(AuthorHeaders headers) =>
        headers.IsSignedWith(cluster.Value.GatewaySecret) || headers.IsSignedWith(cluster.Value.AlternateGatewaySecret);

    /// <summary>Tells the gateway secret from the client secret, which open the same routes.</summary>
    public bool IsGateway(string? authorization) => _gateway.Is(BearerSecret.DigestOf(authorization));
}
