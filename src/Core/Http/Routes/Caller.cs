namespace Baton.Core.Http.Routes;

/// <summary>Who may call a route, by the secret or key that proves it. Their order means nothing.</summary>
public enum Caller
{
    /// <summary>No secret is needed.</summary>
    Anyone,

    /// <summary>A client or a gateway.</summary>
    Client,

    /// <summary>Another cluster, which replicates to this one.</summary>
    Replication,

    /// <summary>This cluster's control plane, or one of its nodes.</summary>
    Control,

    /// <summary>A gateway, at the control plane.</summary>
    Gateway,

    /// <summary>A holder of a key of the function app.</summary>
    FunctionKey,

    /// <summary>A holder of the function app's admin key.</summary>
    AdminKey,
}
