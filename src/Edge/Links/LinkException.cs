namespace Baton.Edge.Links;

/// <summary>Why a link has ended.</summary>
public enum LinkFault
{
    /// <summary>Connecting failed with the inner exception. Nothing was sent.</summary>
    NotConnected,

    /// <summary>Another server has the node's address.</summary>
    Stranger,

    /// <summary>The node did not accept the upgrade, as when it rejects the secret. Nothing was sent.</summary>
    Declined,

    /// <summary>The peer or the network closed the connection.</summary>
    Closed,

    /// <summary>This process gave up the link, as when the peer is silent. It is no evidence that the peer is dead.</summary>
    Abandoned,

    /// <summary>The peer broke the protocol.</summary>
    Invalid,
}

/// <summary>A link has ended, and with it all of its calls.</summary>
public sealed class LinkException(LinkFault fault, string message, Exception? cause = null) : IOException(message, cause)
{
    /// <summary>Why.</summary>
    public LinkFault Fault => fault;
}
