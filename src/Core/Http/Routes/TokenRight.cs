namespace Baton.Core.Http.Routes;

/// <summary>What an access token needs for a route of the control plane.</summary>
public enum TokenRight
{
    /// <summary>No token opens it. It is for nodes, gateways or other clusters, or a file of the status page.</summary>
    None,

    /// <summary>A reader's or an operator's token. It changes nothing, and shows no secret and no message.</summary>
    Read,

    /// <summary>An operator's token.</summary>
    Operate,
}

/// <summary>The path of a route of the control plane.</summary>
/// <param name="TriggerRoute">What follows <see cref="HttpRoute.ApiPrefix"/>.</param>
/// <param name="Right">What a token needs for it.</param>
public sealed record ApiPath(string TriggerRoute, TokenRight Right);
